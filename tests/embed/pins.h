// The words of released_calls.txt and released_templates.cc, which are compiled and never linked.
#pragma once

#include <type_traits>

// A value of type T.
template <class T>
T A();

// Compiles if the argument converts to T.
template <class T>
void Gives(std::type_identity_t<T> value);

// Compiles if the argument is an object of type T, or of a class that derives from T.
template <class T>
void Is(std::type_identity_t<T>& object);
