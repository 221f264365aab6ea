//! AWS's bulk price files, with rows of our own for EC2 and RDS in eu-west-1. It lists no other offer in any region.

use std::sync::{Arc, Mutex};

use axum::extract::Path;
use axum::routing::get;
use serde_json::json;

const RDS: &str = "FormatVersion,v1.0\nPublication Date,2026-05-04T01:02:03Z\nOfferCode,AmazonRDS\n\
    SKU,TermType,StartingRange,Unit,PricePerUnit,Currency,Product Family,Instance Type,Database Engine,Database Edition,\
    License Model,Deployment Option,usageType\n\
    A,OnDemand,0,Hrs,0.02,USD,Database Instance,db.t3.micro,PostgreSQL,,No license required,Single-AZ,EU-InstanceUsage:db.t3.micro\n\
    B,OnDemand,0,Hrs,1.02,USD,Database Instance,db.m5.4xlarge,PostgreSQL,,No license required,Single-AZ,EU-InstanceUsage:db.m5.4xl\n\
    C,OnDemand,0,GB-Mo,0.1,USD,Database Storage,,PostgreSQL,,,Single-AZ,EU-RDS:GP2-Storage\n";

const EC2: &str = "Publication Date,2026-05-04T01:02:03Z\nOfferCode,AmazonEC2\n\
    SKU,TermType,StartingRange,Unit,PricePerUnit,Currency,Product Family,Instance Type,Operating System,Tenancy,CapacityStatus,\
    Pre Installed S/W,License Model,usageType\n\
    I,OnDemand,0,Hrs,0.01,USD,Compute Instance,t3.micro,Linux,Shared,Used,NA,No License required,EU-BoxUsage:t3.micro\n\
    V,OnDemand,0,GB-Mo,0.1,USD,Storage,,,,,,,EU-EBS:VolumeUsage.gp2\n";

pub struct PriceFiles {
    pub url: String,
    /// The content of the RDS file.
    pub rds: Arc<Mutex<String>>,
}

fn global(offer: &str) -> String {
    let (unit, usage) = if offer == "AmazonRoute53" {
        ("HostedZone", "HostedZone")
    } else {
        ("Dashboards", "DashboardsUsageHour")
    };
    format!(
        "Publication Date,2026-05-04T01:02:03Z\nOfferCode,{offer}\nSKU,TermType,StartingRange,Unit,PricePerUnit,Currency,usageType\n\
         G,OnDemand,0,{unit},0.5,USD,{usage}\n"
    )
}

impl PriceFiles {
    pub async fn start() -> Self {
        let rds = Arc::new(Mutex::new(RDS.to_owned()));
        let served = Arc::clone(&rds);
        let file = move |Path((offer, file)): Path<(String, String)>| {
            std::future::ready(match &*file {
                "region_index.json" if offer == "AmazonRDS" || offer == "AmazonEC2" => {
                    json!({ "regions": { "eu-west-1": {} } }).to_string()
                }
                "region_index.json" => json!({ "regions": {} }).to_string(),
                "index.csv" => global(&offer),
                _ if offer == "AmazonEC2" => EC2.to_owned(),
                _ => served.lock().expect("no holder panics").clone(),
            })
        };
        let router = axum::Router::new().route("/offers/v1.0/aws/{offer}/current/{*file}", get(file));
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let url = format!("http://{}", listener.local_addr().expect("it is bound"));
        tokio::spawn(async { axum::serve(listener, router).await });
        Self { url, rds }
    }
}
