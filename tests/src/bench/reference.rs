//! The baseline of every time goal: the CPU time of a fixed request that uses none of Plumbline's code.

use std::sync::Arc;

use anyhow::{Context as _, ensure};
use plumbline_core::platform::db::testing::CLUSTER_URL_VARIABLE;
use serde_json::{Value, json};

use crate::harness::median;
use crate::processes::ThreadTimes;

/// What [`measure`] returns on the AMD EPYC on which the goals were set.
pub(crate) const MILLISECONDS_WHERE_SET: f64 = 0.644;
const ROUNDS: usize = 9;
const REQUESTS: usize = 500;
const ROWS: &str = "SELECT n, md5(n::text), to_jsonb(n)::text FROM generate_series(1, 100) n ORDER BY 2";

/// Milliseconds of CPU that a client, an HTTP server and Postgres need together to turn 100 rows into JSON.
pub(crate) async fn measure() -> anyhow::Result<f64> {
    measure_rounds(ROUNDS).await
}

/// A quicker [`measure`] for use right after a round of a benchmark. The speed of a virtual machine changes within seconds.
pub(crate) async fn sample() -> anyhow::Result<f64> {
    measure_rounds(3).await
}

async fn measure_rounds(rounds: usize) -> anyhow::Result<f64> {
    let url = std::env::var(CLUSTER_URL_VARIABLE).context("run it with `make bench`")?;
    let (client, connection) = tokio_postgres::connect(&url, tokio_postgres::NoTls).await?;
    tokio::spawn(connection);
    let pids =
        [std::process::id().try_into()?, client.query_one("SELECT pg_backend_pid()", &[]).await?.get(0)];
    let (statement, client) = (client.prepare(ROWS).await?, Arc::new(client));
    let respond = async move || {
        let rows = client.query(&statement, &[]).await.unwrap_or_default();
        let item = |row: &tokio_postgres::Row| json!({ "id": row.get::<_, i32>(0), "name": row.get::<_, &str>(1), "value": row.get::<_, &str>(2) });
        Value::from_iter(rows.iter().map(item)).to_string()
    };
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
    let address = format!("http://{}", listener.local_addr()?);
    let server = tokio::spawn(axum::serve(listener, axum::Router::new().fallback(respond)).into_future());
    let (http, mut times) = (reqwest::Client::builder().build()?, Vec::new());
    for _ in 0..rounds {
        let before = ThreadTimes::of(&pids)?;
        for _ in 0..REQUESTS {
            let items: Vec<Value> = http.get(&address).send().await?.json().await?;
            ensure!(items.len() == 100, "the reference request failed");
        }
        times.push(ThreadTimes::of(&pids)?.milliseconds_since(&before) / REQUESTS as f64);
    }
    server.abort();
    Ok(median(times))
}
