//! Reading a price file of 500 MB, and pricing a plan of 5,000 resources.

use std::convert::Infallible;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use axum::body::{Body, Bytes};
use axum::extract::Path;
use csv_core::ReadRecordResult;
use plumbline_core::platform::db::Query as _;

use crate::harness::Report;
use crate::plan_runs::Shell;
use crate::processes::{memory_megabytes, own_cpu_milliseconds};
use crate::providers::{commit, mirror};
use crate::server::Server;

const FILE_BYTES: usize = 500_000_000;
/// AWS's file has 91.
const OTHER_COLUMNS: usize = 76;
const STACK: &str = r#"
provider "aws" {
  region                      = "eu-west-1"
  access_key                  = "unused"
  secret_key                  = "unused"
  skip_credentials_validation = true
  skip_metadata_api_check     = true
  skip_requesting_account_id  = true
  endpoints { ec2 = "ENDPOINT" }
}
resource "aws_ebs_volume" "it" {
  count             = 5000
  availability_zone = "eu-west-1a"
  size              = 10
}
"#;
const STEP_SHARE: &str = "
    SELECT extract(epoch FROM s.completed_at - s.started_at)::float8, extract(epoch FROM r.planned_at - r.started_at)::float8,
        s.summary ->> 'after'
    FROM runs r JOIN run_steps s ON s.run_id = r.id WHERE s.name = 'Cost Estimation' ORDER BY r.id DESC LIMIT 1";

/// The beginning, and rows that are repeated. As in AWS's file, most rows are reserved terms.
fn pieces() -> (Bytes, Bytes) {
    let line = |fields: &str, other: &dyn Fn(usize) -> String| {
        let fields =
            fields.split(',').map(|field| format!("\"{field}\"")).chain((0..OTHER_COLUMNS).map(other));
        Vec::from_iter(fields).join(",") + "\n"
    };
    let filler = |at| if at % 3 == 0 { "\"Up to 12500 Megabit\"".to_owned() } else { String::new() };
    let names = "SKU,TermType,StartingRange,Unit,PricePerUnit,Currency,Product Family,Instance Type,Operating System,Tenancy,\
        CapacityStatus,Pre Installed S/W,License Model,usageType,Region Code";
    let header = "Publication Date,2026-05-04T01:02:03Z\nOfferCode,AmazonEC2\n".to_owned()
        + &line(names, &|at| format!("Column {at}"))
        + &line("V,OnDemand,0,GB-Mo,0.1,USD,Storage,,,,,,,EU-EBS:VolumeUsage.gp2,eu-west-1", &filler);
    let row = |at: usize| {
        let (term, size) = (if at.is_multiple_of(4) { "OnDemand" } else { "Reserved" }, at / 4);
        let kind = "Linux,Shared,Used,NA,No License required";
        line(
            &format!(
                "S{size},{term},0,Hrs,0.1234,USD,Compute Instance,m{size}.large,{kind},EU-BoxUsage:m{size}.large,eu-west-1"
            ),
            &filler,
        )
    };
    (header.into(), String::from_iter((0..8_000).map(row)).into())
}

fn file() -> impl Iterator<Item = Bytes> {
    let (header, rows) = pieces();
    let count = FILE_BYTES.div_ceil(rows.len());
    [header].into_iter().chain(std::iter::repeat_n(rows, count))
}

/// The CPU milliseconds that it takes only to split the file into records.
fn baseline() -> f64 {
    let pid = std::process::id().cast_signed();
    let (pieces, mut reader) = (Vec::from_iter(file()), csv_core::Reader::new());
    let (mut text, mut ends, mut records, began) =
        (vec![0; 1 << 16], [0; 512], 0_u64, own_cpu_milliseconds(pid));
    for mut piece in pieces.iter().map(|piece| &piece[..]) {
        while !piece.is_empty() {
            let (result, read, ..) = reader.read_record(piece, &mut text, &mut ends);
            records += u64::from(result == ReadRecordResult::Record);
            piece = &piece[read..];
        }
    }
    std::hint::black_box((records, text));
    own_cpu_milliseconds(pid) - began
}

pub(crate) async fn run(report: &mut Report) -> anyhow::Result<()> {
    let serve = async |Path(path): Path<String>| match path.ends_with(".csv") {
        true => Body::from_stream(futures::stream::iter(file().map(Ok::<_, Infallible>))),
        false if path.contains("AmazonEC2") => Body::from(r#"{"regions": {"eu-west-1": {}}}"#),
        false => Body::from("{}"),
    };
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
    let url = format!("http://{}", listener.local_addr()?);
    tokio::spawn(
        axum::serve(listener, axum::Router::new().route("/{*path}", axum::routing::get(serve))).into_future(),
    );
    let mirror = mirror("PLUMBLINE_TEST_AWS_PROVIDER")?;
    let settings = [
        ("PLUMBLINE_AWS_PRICES", &*url),
        ("PLUMBLINE_PROVIDER_MIRROR", mirror.to_str().context("not UTF-8")?),
    ];
    let server =
        Server::start_with(&["--scan", "off", "--wakes", "once", "--sweep-seconds", "1"], &settings).await?;
    let (pid, reading) = (server.processes()[0], baseline());

    let (began, cpu, (idle, _)) = (Instant::now(), own_cpu_milliseconds(pid), memory_megabytes(pid)?);
    server.execute("INSERT INTO aws_prices (region, offer) VALUES ('eu-west-1', 'AmazonEC2')").await?;
    let (done, mut peak) =
        ("SELECT error FROM aws_prices WHERE prices IS NOT NULL OR error IS NOT NULL", idle);
    let error: Option<String> = loop {
        peak = peak.max(memory_megabytes(pid)?.0);
        if let Some(row) = server.db.conn().await?.query_opt(done, &[]).await? {
            break row.get(0);
        }
        ensure!(began.elapsed() < Duration::from_mins(5), "the download did not end");
        tokio::time::sleep(Duration::from_millis(50)).await;
    };
    ensure!(error.is_none(), "{error:?}");
    let cpu = own_cpu_milliseconds(pid) - cpu;
    let beside = format!("{cpu:.0} ms; {reading:.0} ms for the records");
    report.at_most("a price file of 500 MB: CPU", "× reading its records", 5.0, cpu / reading, beside);
    report.at_most(
        "a price file of 500 MB: memory",
        "MB",
        100.0,
        peak,
        format!("the whole server; {idle:.0} MB before"),
    );

    let root = tempfile::tempdir()?;
    let (shell, stack) = Shell::with_workspace(&server, root.path()).await?;
    commit(&shell, &stack, "aws", "hashicorp/aws", &STACK.replace("ENDPOINT", &url)).await?;
    shell.run(root.path(), r#""$PLUMB" run plan stack >output 2>&1"#).await?;
    let row = server.db.conn().await?.query_one(STEP_SHARE, &[]).await?;
    let (step, run, total): (f64, f64, String) = (row.get(0), row.get(1), row.get(2));
    ensure!(total == "5000.00", "the estimate is {total}");
    report.at_most(
        "pricing a plan of 5,000 resources",
        "% of its run",
        5.0,
        100.0 * step / (run - step),
        format!("{step:.2} s of {run:.1} s"),
    );
    Ok(())
}
