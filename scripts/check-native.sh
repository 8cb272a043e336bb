#!/bin/sh
# Checks the C code of the native layer. Users compile it without -Werror, because a newer compiler has new warnings.
# `format` or `tidy` makes only that half. Versions of clang disagree, so the script names one.
set -eu
cd "$(dirname "$0")/.."
layer=harness/environments/sim/binaries/native
flags='-std=gnu23 -D_GNU_SOURCE -U_FORTIFY_SOURCE -ffreestanding -fno-strict-aliasing -Wall -Wextra -Wshadow -Werror'
if [ "${1-}" != tidy ]; then
  clang-format-22 --dry-run --Werror $layer/*.[ch] harness/testing/binaries/*.c harness/testing/binaries/calls/*.[ch]
  for file in $layer/*.c; do cc $flags -O2 -S -o /dev/null "$file"; done
fi
[ "${1-}" = format ] || clang-tidy-22 --quiet $layer/*.c -- $flags
