//! AWS's prices for an installation that cannot download them.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, anyhow, ensure};
use clap::Subcommand;
use plumbline_core::formats::costs::aws::{self, PriceTable, TableReader};
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::api::routes;
use crate::app::App;
use crate::input::read_text;
use crate::outcome::Outcome;
use crate::output::Screen;

const FORMAT: u32 = 1;
const INDEX_BYTES_MAX: usize = 1 << 20;
const READ_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(60);

/// Carry AWS's list prices into a network without internet access.
#[derive(Debug, Subcommand)]
pub(crate) enum PriceCommand {
    /// Download the prices of some regions into a file. It needs no server.
    Download(DownloadArgs),
    /// Load a file from `plumb prices download` (superadmin only).
    Import {
        /// Path of the file.
        file: PathBuf,
    },
}

#[derive(Debug, clap::Args)]
pub(crate) struct DownloadArgs {
    /// AWS region, such as eu-west-1. Repeat it for more.
    #[arg(long = "region", value_name = "REGION", required = true, value_delimiter = ',')]
    regions: Vec<String>,
    /// File to write.
    #[arg(long, short, value_name = "FILE")]
    output: PathBuf,
    /// URL of a mirror of AWS's price files.
    #[arg(long, value_name = "URL", default_value = aws::PUBLIC_URL)]
    mirror: String,
}

#[derive(Serialize, Deserialize)]
struct File {
    format: u32,
    tables: Vec<PriceTable>,
}

pub(crate) async fn download(screen: &Screen, args: DownloadArgs) -> anyhow::Result<Outcome> {
    let http = reqwest::Client::builder().read_timeout(READ_TIMEOUT).build()?;
    let (progress, mut tables) = (screen.progress(), Vec::new());
    let regions =
        std::collections::BTreeSet::from_iter(args.regions.iter().map(String::as_str).chain([aws::GLOBAL]));
    for region in regions {
        ensure!(aws::is_region(region), "{region:?} is no AWS region");
        let before = tables.len();
        for offer in aws::offers(region) {
            progress.now(&format!("Downloading {offer} for {region}"));
            let table = fetch(&http, args.mirror.trim_end_matches('/'), region, offer).await;
            tables.extend(table.with_context(|| format!("cannot download {offer} for {region}"))?);
        }
        ensure!(tables.len() > before, "AWS lists no prices for {region}");
    }
    drop(progress);
    let count = tables.len();
    let text = serde_json::to_vec(&File { format: FORMAT, tables })?;
    std::fs::write(&args.output, text).with_context(|| format!("cannot write {}", args.output.display()))?;
    report(screen, count, &format!("Wrote {count} price tables to {}.", args.output.display()))
}

/// `None` if AWS does not list the offer in the region.
async fn fetch(
    http: &reqwest::Client,
    base: &str,
    region: &str,
    offer: &str,
) -> anyhow::Result<Option<PriceTable>> {
    let get = async |path| http.get(format!("{base}/{path}")).send().await?.error_for_status();
    let index = plumbline_http::read_body(&mut get(aws::index_path(offer)).await?, INDEX_BYTES_MAX).await?;
    if !aws::lists_region(&index.unwrap_or_default(), region).map_err(anyhow::Error::msg)? {
        return Ok(None);
    }
    let refused = |why| anyhow!("the file was refused, because {why}");
    let mut response = get(aws::file_path(region, offer)).await?;
    let mut reader = TableReader::new(region, offer, response.content_length()).map_err(refused)?;
    while let Some(piece) = response.chunk().await? {
        reader.feed(&piece).map_err(refused)?;
    }
    reader.finish().map(Some).map_err(refused)
}

pub(crate) async fn import(app: &App, path: &Path) -> anyhow::Result<Outcome> {
    let file = serde_json::from_str::<File>(&read_text(path)?);
    let file = file.with_context(|| format!("{} is no file of `plumb prices download`", path.display()))?;
    ensure!(
        file.format == FORMAT && !file.tables.is_empty(),
        "{} is empty, or needs a newer plumb",
        path.display()
    );
    // All first, so that a damaged file changes nothing.
    for table in &file.tables {
        table.check(None).map_err(|why| {
            anyhow!("the {:?} table for {:?} was refused, because {why}", table.offer, table.region)
        })?;
    }
    for (count, table) in file.tables.iter().enumerate() {
        let PriceTable { region, offer, .. } = table;
        let sent = app.client.call(routes::IMPORT_AWS_PRICES, []).body(json!(table)).send().await;
        sent.with_context(|| format!("imported {count} price tables, and stopped at {offer} for {region}"))?;
    }
    report(&app.screen, file.tables.len(), &format!("Imported {} price tables.", file.tables.len()))
}

fn report(screen: &Screen, tables: usize, text: &str) -> anyhow::Result<Outcome> {
    screen.print(&if screen.json { json!({ "tables": tables }).to_string() } else { text.to_owned() })?;
    Ok(Outcome::Done)
}
