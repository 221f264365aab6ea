//! Generated configurations, run by hand with the real tool and through Plumbline. The results must be equal, except for the
//! differences that the manual lists. `make soak WHAT=differential` tries more seeds.

mod features;
mod releases;
mod runs;
mod scans;
