//! Which archives are accepted.

use std::io::Write as _;

use flate2::Compression;
use flate2::write::GzEncoder;
use tar::{EntryType, Header};

use super::archive::check;
use crate::formats::uploads::CONTENT_BYTES_MAX;

/// Writes the names directly, because the builder refuses the paths that these tests need.
fn header(kind: EntryType, path: &str, target: &str, size_bytes: u64) -> Vec<u8> {
    let mut header = Header::new_gnu();
    header.as_old_mut().name[..path.len()].copy_from_slice(path.as_bytes());
    header.as_old_mut().linkname[..target.len()].copy_from_slice(target.as_bytes());
    header.set_entry_type(kind);
    header.set_size(size_bytes);
    header.set_cksum();
    header.as_bytes().to_vec()
}

fn file(path: &str) -> Vec<u8> {
    [header(EntryType::Regular, path, "", 3), vec![b'a'; 3], vec![0; 509]].concat()
}

fn symlink(path: &str, target: &str) -> Vec<u8> {
    header(EntryType::Symlink, path, target, 0)
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    encoder.write_all(bytes).unwrap();
    encoder.finish().unwrap()
}

fn archive(entries: &[Vec<u8>]) -> Vec<u8> {
    gzip(&[entries.concat(), vec![0; 1024]].concat())
}

#[test]
fn files_directories_and_symlinks_inside_the_root_are_accepted() {
    let entries = [
        header(EntryType::Directory, "./", "", 0),
        file("./main.tf"),
        file("modules/net/main.tf"),
        symlink("prod/net", "../modules/net"),
        symlink("here", "."),
    ];
    assert_eq!(check(archive(&entries).as_slice()), Ok(()));
}

#[test]
fn an_entry_that_can_leave_the_root_is_refused_by_name() {
    for (entries, expected) in [
        (vec![file("../main.tf")], "\"../main.tf\" is outside the root"),
        (vec![file("a/../../main.tf")], "is outside the root"),
        (vec![file("/main.tf")], "is outside the root"),
        (vec![symlink("a", "/b")], "may lead outside"),
        (vec![symlink("a/b", "../../c")], "may lead outside"),
        (vec![symlink(".", "a")], "may lead outside"),
        (vec![symlink("a", "."), symlink("b", "a/..")], "may lead outside"),
        (vec![symlink("a", "b"), file("a/main.tf")], "through a symlink"),
        (vec![symlink("a", "b"), file("./a")], "through a symlink"),
        (vec![header(EntryType::Link, "a", "b", 0)], "is not a file"),
        (vec![header(EntryType::Fifo, "a", "", 0)], "is not a file"),
    ] {
        let reason = check(archive(&entries).as_slice()).unwrap_err();
        assert!(reason.contains(expected), "{expected}: {reason}");
    }
}

#[test]
fn only_a_directory_can_be_named_twice() {
    let directory = || header(EntryType::Directory, "a/", "", 0);
    assert_eq!(check(archive(&[file("a/b"), directory(), directory()]).as_slice()), Ok(()));
    for entries in [
        [file("a/b"), file("./a//b")],
        [file("a"), file("a/b")],
        [file("a"), directory()],
        [file("a/b"), symlink("a", "c")],
    ] {
        assert!(check(archive(&entries).as_slice()).unwrap_err().contains("conflicts with an earlier"));
    }
}

#[test]
fn only_zeros_can_follow_the_end() {
    let first = archive(&[file("a")]);
    assert_eq!(check([first.clone(), vec![0; 100]].concat().as_slice()), Ok(()));
    for bytes in [archive(&[file("a"), vec![0; 1024], file("b")]), [first, archive(&[file("b")])].concat()] {
        assert!(check(bytes.as_slice()).unwrap_err().contains("data after its end"));
    }
}

#[test]
fn an_archive_that_ends_early_is_refused_wherever_it_was_cut() {
    let whole = archive(&[file("main.tf")]);
    let cut = (0..whole.len()).map(|length| whole[..length].to_vec());
    let cut_before_compression = [0, 100, 514, 1024].map(|length| gzip(&file("main.tf")[..length]));
    for bytes in cut.chain(cut_before_compression).chain([file("main.tf")]) {
        assert!(check(bytes.as_slice()).unwrap_err().contains("truncated"), "{} bytes", bytes.len());
    }
}

#[test]
fn a_compression_bomb_is_refused_before_it_is_inflated() {
    let declared = archive(&[header(EntryType::Regular, "zeros", "", CONTENT_BYTES_MAX)]);
    assert!(check(declared.as_slice()).unwrap_err().contains("more than 512 MiB"));

    let filler = vec![0; 2 << 20];
    let long_name = [header(EntryType::GNULongName, "name", "", 2 << 20), filler.clone(), file("main.tf")];
    assert!(check(archive(&long_name).as_slice()).unwrap_err().contains("corrupt"));
    assert!(check(archive(&[file("main.tf"), filler]).as_slice()).unwrap_err().contains("corrupt"));
}
