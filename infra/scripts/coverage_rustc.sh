#!/usr/bin/env bash
# Wraps rustc for coverage.sh. Not sh, which drops variables such as CARGO_BIN_EXE_executor-task.
case " $* " in
  # Tests start programs with a scrubbed environment, so each would leave a profile in its working directory.
  # Defining this symbol keeps the profiler from starting.
  *" --crate-type bin "*) exec "$@" -C link-arg=-Wl,--defsym=__llvm_profile_runtime=0 ;;
  *" --crate-type proc-macro "*) exec "$@" ;;
  # Not only core: its generic and async functions are compiled, and so counted, in the crates that call them.
  *) exec "$@" -C instrument-coverage ;;
esac
