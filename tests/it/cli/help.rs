//! The top-level help groups commands by task, and the help of each command stays its own.

use super::server::Plumb;

#[tokio::test]
async fn every_way_to_ask_for_help_works_without_a_server() {
    let plumb = Plumb::new("http://127.0.0.1:9");
    for words in [&["--help"][..], &["-h"], &["help"]] {
        let ran = plumb.run(words).await;
        assert_eq!(ran.code, 0, "{ran:?}");
        for part in ["Get started:\n  login ", "\nState:\n  state ", "[alias: ws]", "--server", "Exit codes:"]
        {
            assert!(ran.stdout.contains(part), "{part}: {ran:?}");
        }
        assert!(!ran.stdout.contains('\u{1b}'), "no colors in a pipe: {ran:?}");
    }
    for words in [["help", "lock"], ["lock", "-h"]] {
        let ran = plumb.run(&words).await;
        assert!(ran.code == 0 && ran.stdout.contains("Commands:\n  show "), "{ran:?}");
        assert!(!ran.stdout.contains("Get started:"), "{ran:?}");
    }
}
