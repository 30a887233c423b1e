// What CLI11 knows about lockd, as a ProgramDescription. It is a header, since each source file
// that includes CLI11 takes 15 s longer to compile.
#pragma once

#include <CLI/CLI.hpp>
#include <string>

#include "cli/description.h"
#include "quorate/version.h"
#include "service/program/roff.h"

namespace lockservice {

using paxos::cli::CommandDescription;
using paxos::cli::OptionDescription;
using paxos::cli::ProgramDescription;

inline OptionDescription DescriptionOf(const CLI::Option& option) {
  OptionDescription description{.help = option.get_description(),
                                .takes_value = option.get_items_expected_max() > 0};
  for (const std::string& name : option.get_snames()) description.names.push_back("-" + name);
  for (const std::string& name : option.get_lnames()) description.names.push_back("--" + name);
  // CLI::IsMember shows its words only here: "TEXT:{own,any}".
  const std::string type = option.get_type_name();
  if (const std::size_t open = type.find('{'); open != std::string::npos)
    description.choices = CLI::detail::split(type.substr(open + 1, type.find('}') - open - 1), ',');
  const bool is_operand = description.names.empty();
  description.usage = is_operand ? option.get_name() : CLI::detail::join(description.names, ", ");
  if (description.takes_value && !is_operand)
    description.usage +=
        description.choices.empty() ? " VALUE" : ' ' + CLI::detail::join(description.choices, "|");
  if (option.get_required()) description.help += " (required)";
  if (description.takes_value && !option.get_default_str().empty())
    description.help += " (default " + option.get_default_str() + ")";
  return description;
}

inline std::vector<OptionDescription> OptionsOf(const CLI::App& app) {
  std::vector<OptionDescription> options;
  for (const CLI::Option* option : app.get_options()) options.push_back(DescriptionOf(*option));
  return options;
}

inline ProgramDescription DescriptionOf(const CLI::App& app) {
  ProgramDescription lockd{
      .self = {.name = "lockd",
               .usage = "COMMAND [OPTION...]",
               .help = "a server of Quorate's lock service",
               .options = OptionsOf(app),
               .footer = app.get_footer()},
      .version = QUORATE_VERSION_TEXT,
      .see_also = ".BR lockctl (1),\n" +
                  paxos::cli::RoffText("/usr/share/doc/quorate-lockd/docs/operate/install.md")};
  for (const CLI::App* command : app.get_subcommands({})) {
    const bool inherits_footer = command->get_footer() == app.get_footer();
    lockd.commands.push_back({.name = command->get_name(),
                              .help = command->get_description() + '.',
                              .options = OptionsOf(*command),
                              .footer = inherits_footer ? "" : command->get_footer()});
  }
  return lockd;
}

}  // namespace lockservice
