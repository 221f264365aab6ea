use crate::releases::{ChartSource, Helm, HelmBlock, ReleaseSettings};
use crate::yaml::{Dialect, from_slice};

fn check_in(working_dir: &str, yaml: &str) -> Result<ReleaseSettings, String> {
    let block: HelmBlock = from_slice(yaml.as_bytes(), Dialect::Strict).map_err(|error| error.to_string())?;
    block.check(working_dir, Some("team")).map_err(|wrong| format!("{}: {}", wrong.field, wrong.reason))
}

fn check(yaml: &str) -> Result<ReleaseSettings, String> {
    check_in("apps/web", yaml)
}

#[test]
fn paths_begin_where_the_file_is_and_stay_in_the_repository() {
    let found = check("{release_name: web, values: [a.yaml, ../../shared/b.yaml]}").unwrap();
    assert_eq!(found.chart, ChartSource::Directory("apps/web".into()));
    assert_eq!(found.values, ["apps/web/a.yaml", "shared/b.yaml"]);
    assert_eq!(found.release.to_string(), "team/web");
    assert_eq!((found.patience.timeout_seconds, found.patience.wait), (300, true));
    for path in
        ["../../../x", "/etc/passwd", "https://example.com/values.yaml", "a/../../../.git/config", ".GIT/x"]
    {
        assert!(check(&format!("{{release_name: web, values: ['{path}']}}")).is_err(), "{path}");
        assert!(check(&format!("{{release_name: web, chart: '{path}'}}")).is_err(), "{path}");
    }
    assert!(check_in(".", "{release_name: web, values: ['--post-renderer=x']}").is_err());
}

#[test]
fn a_chart_comes_from_a_directory_a_repository_or_a_registry() {
    let chart = |yaml: &str| check(&format!("{{release_name: web, {yaml}}}")).map(|found| found.chart);
    let from_repository = |url: &str| Ok(ChartSource::Repository { url: url.into(), chart: "nginx".into() });
    assert_eq!(chart("chart: chart"), Ok(ChartSource::Directory("apps/web/chart".into())));
    assert_eq!(
        chart("chart: nginx, repo: 'https://charts.example.com/stable'"),
        from_repository("https://charts.example.com/stable")
    );
    // As it was written for `helm repo add`.
    assert_eq!(
        chart("chart: corp/nginx, repo: 'corp=http://charts.example.com/'"),
        from_repository("http://charts.example.com/")
    );
    assert_eq!(
        chart("chart: 'oci://registry.example.com/charts/nginx', version: ^1.2"),
        Ok(ChartSource::Oci("oci://registry.example.com/charts/nginx".into()))
    );
    for wrong in [
        "chart: nginx, repo: 'https://user:password@example.com'",
        "chart: nginx, repo: 'file:///etc'",
        "chart: nginx, repo: 'ext::sh -c id'",
        "chart: '--repo=x', repo: 'https://example.com'",
        "chart: '../nginx', repo: 'https://example.com'",
        "chart: 'https://example.com/nginx.tgz'",
        "chart: 'oci://example.com/nginx', repo: 'https://example.com'",
        "chart: chart, version: 1.2.3",
        "chart: nginx, repo: 'https://example.com', version: '--debug'",
    ] {
        assert!(chart(wrong).is_err(), "{wrong}");
    }
}

#[test]
fn names_and_versions_are_read_as_written_and_an_empty_version_is_not_set() {
    let found = check("{release_name: no, chart: 'oci://example.com/a', version: 1.10, wait: no}").unwrap();
    assert_eq!((found.release.name.as_str(), found.version.as_deref()), ("no", Some("1.10")));
    assert!(!found.patience.wait);
    assert_eq!(check("{release_name: web, version: ''}").unwrap().version, None);
}

#[test]
fn what_a_block_says_wrong_is_named() {
    for (yaml, part) in [
        ("{}", "release_name"),
        ("{release_name: -web}", "helm.release_name"),
        ("{release_name: 'web; id'}", "helm.release_name"),
        ("{release_name: web, namespace: Prod}", "helm.namespace"),
        ("{release_name: web, value: [a.yaml]}", "`value`; the nearest known key is `values`"),
        ("{release_name: web, timeout: soon}", "helm.timeout"),
        ("{release_name: web, timeout: 3h}", "helm.timeout"),
    ] {
        let error = check(yaml).unwrap_err();
        assert!(error.contains(part), "{yaml}: {error}");
    }
    assert_eq!(check("{release_name: web, timeout: 1h30m}").unwrap().patience.timeout_seconds, 5400);
}

#[test]
fn helm_3_and_4_are_told_the_same_in_their_own_words() {
    let settings = check("{release_name: web, values: [a.yaml], timeout: 90s}").unwrap();
    let upgrade = |version: &str| {
        let helm = Helm::of(&version.parse().unwrap()).unwrap();
        helm.upgrade(
            &settings.release,
            &settings.values,
            settings.patience,
            crate::releases::UpgradeOptions { description: None, creates_namespace: true, rolls_back: true },
            "chart.tgz",
        )
        .join(" ")
    };
    let (three, four) = (upgrade("3.19.0"), upgrade("4.2.0"));
    assert!(three.contains(" --atomic ") && !three.contains("--server-side"), "{three}");
    assert!(four.contains(" --rollback-on-failure ") && four.contains(" --server-side=true "), "{four}");
    for line in [three, four] {
        assert!(line.contains(" --wait ") && line.contains(" --timeout=90s "), "{line}");
        assert!(line.ends_with(" --values=apps/web/a.yaml -- web chart.tgz"), "{line}");
    }
}
