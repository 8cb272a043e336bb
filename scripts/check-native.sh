#!/bin/sh
# Checks the C code of the native layer. Users compile it without -Werror, because a newer compiler has new warnings.
# `format` or `tidy` makes only that half. Versions of clang disagree, and both Debian 12 and Ubuntu 24.04 have 14.0.6.
set -eu
cd "$(dirname "$0")/.."
layer=harness/environments/sim/binaries/native
flags='-std=gnu2x -D_GNU_SOURCE -U_FORTIFY_SOURCE -ffreestanding -fno-strict-aliasing -Wall -Wextra -Wshadow -Werror'
if [ "${1-}" != tidy ]; then
  clang-format-14 --dry-run --Werror $layer/*.[ch] harness/testing/binaries/*.c harness/testing/binaries/calls/*.[ch]
  for file in $layer/*.c; do cc $flags -O2 -S -o /dev/null "$file"; done
fi
[ "${1-}" = format ] || clang-tidy-14 --quiet $layer/*.c -- $flags
