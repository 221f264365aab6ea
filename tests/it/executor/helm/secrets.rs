//! Secret values in what `helm` prints when it fails.

use plumbline_test_support::executor::helm::world::helms;
use plumbline_test_support::executor::world::Finished;
use serde_json::json;

use super::world::{HelmFixture, SETTINGS};

/// The API server quotes the name that it rejects. This one has a generated value, a short one, the same in base64,
/// the value of the last revision and one that was only ever in the cluster. It is rendered once that value exists, so
/// that an apply can fail after its plan succeeded.
const OBJECTS: &str = r#"
{{- $generated := print "Gen" (randAlphaNum 6) }}
apiVersion: v1
kind: Secret
metadata: {name: login}
stringData:
  generated: {{ $generated }}
  password: {{ .Values.password }}
{{- if lookup "v1" "Secret" .Release.Namespace "login" | dig "data" "added" "" }}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: "{{ $generated }}_{{ .Values.password }}_{{ b64enc .Values.password }}_OldPin_LivePin"}
{{- end }}
"#;

/// The run's error, and the same followed by every log.
fn shown(finished: &Finished) -> (String, String) {
    let error = finished.fake.told().failed.clone().expect("a report").error;
    (error.clone(), error + &finished.fake.all_logs())
}

#[tokio::test(flavor = "multi_thread")]
async fn an_error_shows_no_old_new_live_or_generated_value_in_the_clear_or_in_base64() {
    for helm in helms() {
        let files = [
            ("plumbline.yaml", SETTINGS),
            ("prod.yaml", "password: OldPin\n"),
            ("chart/Chart.yaml", "apiVersion: v2\nname: web\nversion: 1.0.0\n"),
            ("chart/templates/objects.yaml", OBJECTS),
        ];
        let shop = HelmFixture::with(helm, &files);
        shop.install();
        shop.world.commit(&[("prod.yaml", "password: NewPin\n")]);
        let planned = shop.plan().await;
        shop.patch("secret", "login", &json!({ "data": { "added": "TGl2ZVBpbg==" } }));

        for failed in [shop.apply(&planned).await, shop.world.run().await] {
            let (error, all) = shown(&failed);
            assert!(error.contains("\"(secret)_(secret)_(secret)_(secret)_(secret)\" is invalid"), "{error}");
            assert!(["Gen", "Pin", "TmV3UGlu"].iter().all(|value| !all.contains(value)), "{all}");
        }

        // YAML takes the unquoted value for an alias, and names it before any Secret exists.
        shop.world.commit(&[("prod.yaml", "password: '*NewPin'\n")]);
        let (_, all) = shown(&shop.world.run().await);
        assert!(all.contains("unknown anchor") && !all.contains("Pin"), "{all}");
    }
}
