//! Links debug builds at a fixed address. The CLI, the emulator and the tests use this script too.
//!
//! Most of the start of an unoptimized position-independent program is relocation, and tests start these programs
//! thousands of times. Optimized builds keep address space randomization.

fn main() {
    // Without a condition, any change in the package reruns the script. A path would differ between the packages.
    println!("cargo::rerun-if-env-changed=TARGET");
    let is = |name, value| std::env::var(name).as_deref() == Ok(value);
    if is("PROFILE", "debug") && is("TARGET", "x86_64-unknown-linux-gnu") {
        println!("cargo::rustc-link-arg=-no-pie");
    }
}
