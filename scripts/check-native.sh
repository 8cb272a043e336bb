#!/bin/sh
# Checks the C code of the native layer. Users compile it without -Werror, because a newer compiler has new warnings.
set -eu
cd "$(dirname "$0")/.."
layer=harness/environments/sim/binaries/native
flags='-std=gnu11 -D_GNU_SOURCE -U_FORTIFY_SOURCE -ffreestanding -fno-strict-aliasing -Wall -Wextra -Wshadow -Werror'
clang-format --dry-run --Werror $layer/*.[ch] harness/testing/binaries/*.c harness/testing/binaries/calls/*.[ch]
for file in $layer/*.c; do cc $flags -O2 -S -o /dev/null "$file"; done
clang-tidy --quiet $layer/*.c -- $flags
