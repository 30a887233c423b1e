// What CLI11 knows about a command, as a CommandDescription. It is a header, since each source file
// that includes CLI11 takes 15 s longer to compile.
#pragma once

#include <CLI/CLI.hpp>
#include <string>

#include "lockservice/lockd/help/description.h"

namespace lockservice {

inline OptionDescription DescriptionOf(const CLI::Option& option) {
  OptionDescription description{.help = option.get_description(),
                                .takes_value = option.get_items_expected_max() > 0,
                                .is_required = option.get_required(),
                                .default_value = option.get_default_str()};
  for (const std::string& name : option.get_snames()) description.names.push_back("-" + name);
  for (const std::string& name : option.get_lnames()) description.names.push_back("--" + name);
  if (description.names.empty()) description.names.push_back(option.get_name());
  // CLI::IsMember shows its words only here: "TEXT:{own,any}".
  const std::string type = option.get_type_name();
  if (const std::size_t open = type.find('{'); open != std::string::npos)
    description.choices = CLI::detail::split(type.substr(open + 1, type.find('}') - open - 1), ',');
  return description;
}

inline CommandDescription DescriptionOf(const CLI::App& app) {
  CommandDescription description{app.get_name(), app.get_description(), app.get_footer()};
  for (const CLI::Option* option : app.get_options())
    description.options.push_back(DescriptionOf(*option));
  for (const CLI::App* command : app.get_subcommands({}))
    description.commands.push_back(DescriptionOf(*command));
  return description;
}

}  // namespace lockservice
