//! `plumbline-emulator`: Plumbline on one machine.

fn main() -> std::process::ExitCode {
    plumbline_emulator::main()
}
