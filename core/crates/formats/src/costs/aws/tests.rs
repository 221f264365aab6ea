use serde_json::{Value, json};

use super::*;

const HEADER: &str = "FormatVersion,v1.0\nPublication Date,2026-05-04T01:02:03Z\nOfferCode,AmazonEC2\n\
    SKU,TermType,StartingRange,Unit,PricePerUnit,Currency,Product Family,Location Type,Instance Type,Operating System,Tenancy,\
    CapacityStatus,Pre Installed S/W,License Model,usageType,MarketOption,Region Code\n";

fn instance_row(sku: &str, size: &str, price: &str) -> String {
    format!(
        "{sku},OnDemand,0,Hrs,{price},USD,Compute Instance,AWS Region,{size},Linux,Shared,Used,NA,No License required,\
         EU-BoxUsage:{size},OnDemand,eu-west-1\n"
    )
}

fn read(rows: &str, piece_bytes: usize) -> Result<PriceTable, String> {
    let mut reader = TableReader::new("eu-west-1", "AmazonEC2", None)?;
    rows.as_bytes().chunks(piece_bytes).try_for_each(|piece| reader.feed(piece))?;
    reader.finish()
}

fn file() -> String {
    let volume = "V,OnDemand,0,GB-Mo,0.1,USD,Storage,AWS Region,,,,,,,EU-EBS:VolumeUsage.gp2,,eu-west-1\n";
    [HEADER, &instance_row("A", "a.small", "0.01"), &instance_row("B", "a.large", "0.10"), volume].concat()
}

#[test]
fn a_row_that_differs_in_any_selecting_column_is_no_match() {
    let wanted = read(&file(), 1 << 16).unwrap();
    assert_eq!(wanted.prices["instance|Linux|Shared|a.small"], "0.01".parse().ok());
    let near_misses = [
        ("X,OnDemand", "X,Reserved"),
        ("Hrs", "Quantity"),
        ("USD", "CNY"),
        ("AWS Region", "AWS Outposts"),
        ("Used", "UnusedCapacityReservation"),
        (",NA,", ",SQL Std,"),
        ("No License required", "Bring your own license"),
        ("EU-BoxUsage", "EU-Outposts-BoxUsage"),
        ("EU-BoxUsage", "EU-BoxUsageReserved"),
        (",OnDemand,eu", ",CapacityBlock,eu"),
        ("eu-west-1", "eu-west-1-dub-1"),
    ];
    let rows =
        String::from_iter(near_misses.map(|(from, to)| instance_row("X", "a.small", "9").replace(from, to)));

    for piece_bytes in [1, 7, 1 << 16] {
        assert_eq!(read(&(file() + &rows).replace('\n', "\r\n"), piece_bytes).as_ref(), Ok(&wanted));
    }
}

#[test]
fn two_products_have_no_price_and_neither_has_one_that_costs_nothing() {
    let rows = [
        instance_row("C", "a.small", "0.01"),
        instance_row("D", "a.new", "0.000"),
        instance_row("E", "a.tiered", "0.3").replace(",0,Hrs", ",100,Hrs"),
        instance_row("E", "a.tiered", "0.5").replace(",0,Hrs", ",10,Hrs"),
        instance_row("E", "a.tiered", "0"),
    ];
    let prices = read(&(file() + &rows.concat()), 100).unwrap().prices;

    let price = |size| prices.get(&format!("instance|Linux|Shared|{size}")).copied();
    assert_eq!(
        [price("a.small"), price("a.new"), price("a.tiered")],
        [Some(None), None, Some("0.5".parse().ok())]
    );
}

#[test]
fn a_changed_truncated_or_oversized_file_is_refused_with_its_cause() {
    let whole = file();
    for (text, cause) in [
        (whole[..whole.len() - 3].to_owned(), "truncated"),
        (whole.replace("Tenancy", "Tenant"), "lacks the column Tenancy"),
        (whole.replace("v1.0", "v2.0"), "another format"),
        (whole.replace("AmazonEC2", "AmazonS3"), "another offer"),
        (whole.replace("0.01", "cheap"), "not a number"),
        (whole.replace("OnDemand,0", "On-Demand,0"), "none of the expected"),
        (whole.clone() + "a,b\n", "2 columns"),
        (whole.clone() + &"x".repeat(1 << 17), "too long"),
        ("<html>\n".into(), "no AWS price file"),
        (String::new(), "no AWS price file"),
    ] {
        let error = read(&text, 4096).unwrap_err();
        assert!(error.contains(cause), "{cause}: {error}");
    }
    assert!(TableReader::new("eu-west-1", "AmazonEC2", Some(5 << 30)).is_err());
    let shorter = read(&[HEADER, &instance_row("A", "a.small", "0.01")].concat(), 4096).unwrap();
    assert!(shorter.check(Some(&read(&whole, 4096).unwrap())).unwrap_err().contains("only 1 prices"));
}

fn change(address: &str, action: &str, before: Value, after: Value, unknown: Value) -> Value {
    let kind = address.split('.').find(|part| part.starts_with("aws_"));
    let change = json!({ "actions": [action], "before": before, "after": after, "after_unknown": unknown });
    json!({ "address": address, "type": kind, "provider_name": "aws", "change": change })
}

fn created(address: &str, after: Value) -> Value {
    change(address, "create", Value::Null, after, json!({}))
}

fn plan(changes: &[Value], blocks: Value) -> AwsPlan {
    let provider = json!({ "aws": { "full_name": "aws", "expressions": { "region": { "constant_value": "eu-west-1" } } } });
    let configuration = json!({ "provider_config": provider, "root_module": { "resources": blocks } });
    let plan =
        json!({ "format_version": "1.2", "resource_changes": changes, "configuration": configuration });
    AwsPlan::read(plan.to_string().as_bytes(), "2026-06-01".parse().unwrap()).unwrap()
}

fn estimate(plan: &AwsPlan) -> CostReport {
    plan.estimate(&Quotes {
        tables: vec![read(&file(), 4096).unwrap()],
        is_downloading: true,
        ..Quotes::default()
    })
}

#[test]
fn a_resource_has_a_price_only_if_all_its_parts_do() {
    let instance = |name: &str, values| created(&format!("aws_instance.{name}"), values);
    let report = estimate(&plan(
        &[
            instance(
                "priced",
                json!({ "instance_type": "a.small", "root_block_device": [{ "volume_size": 10 }] }),
            ),
            instance("new_type", json!({ "instance_type": "a.huge" })),
            instance(
                "new_volume",
                json!({ "instance_type": "a.small", "root_block_device": [{ "volume_type": "gp9" }] }),
            ),
            instance(
                "masked",
                json!({ "instance_type": "a.small", "root_block_device": [{ "volume_size": "(sensitive)" }] }),
            ),
            instance("elsewhere", json!({ "instance_type": "a.small", "region": "us-west-2" })),
            change(
                "aws_instance.unknown",
                "create",
                Value::Null,
                json!({}),
                json!({ "instance_type": true }),
            ),
            created("aws_redshift_cluster.it", json!({})),
            created("aws_s3_bucket.metered", json!({})),
            created("aws_subnet.free", json!({})),
        ],
        json!([]),
    ));

    assert_eq!(
        (report.delta.to_string(), &*report.source),
        ("8.30".into(), "AWS on-demand list prices of 2026-05-04")
    );
    let reasons = Vec::from_iter(report.resources.iter().map(|one| one.reason.as_deref().unwrap_or("")));
    let expected = [
        "",
        "no AWS product in eu-west-1 matches instance, Linux, Shared, a.huge",
        "no AWS product in eu-west-1 matches volume, EBS:VolumeUsage.gp9",
        "volume_size is sensitive or invalid",
        "the AmazonEC2 prices for us-west-2 are not downloaded yet",
        "instance_type is known only after the apply",
        "AWS prices do not cover aws_redshift_cluster",
        "",
    ];
    assert_eq!(reasons, expected);
    assert!(report.resources.iter().all(|one| one.reason.is_some() == one.after.is_none()));
    assert_eq!(report.resources[7].remarks, [crate::costs::model::BILLED_BY_USE]);
}

#[test]
fn an_unchanged_group_costs_more_if_its_template_grows() {
    let template = |size| json!({ "id": "lt-1", "instance_type": size });
    let group = json!({ "desired_capacity": 2, "max_size": 2, "launch_template": [{ "id": "lt-1" }] });
    let changes = [
        change("aws_launch_template.it", "update", template("a.small"), template("a.large"), json!({})),
        change("aws_autoscaling_group.it", "no-op", group.clone(), group, json!({})),
    ];

    assert_eq!(estimate(&plan(&changes, json!([]))).delta.to_string(), "131.40");
}

#[test]
fn a_new_template_is_found_by_its_reference_and_never_guessed_among_several() {
    let group = |address| {
        let values = json!({ "desired_capacity": 1, "launch_template": [{}] });
        change(address, "create", Value::Null, values, json!({ "launch_template": [{ "id": true }] }))
    };
    let changes = [
        created("aws_launch_template.it[0]", json!({ "instance_type": "a.small" })),
        created("aws_launch_template.it[1]", json!({ "instance_type": "a.large" })),
        group("aws_autoscaling_group.counted[1]"),
        group("aws_autoscaling_group.by_local"),
    ];
    let link =
        json!({ "launch_template": [{ "id": { "references": ["aws_launch_template.it", "count.index"] } }] });
    let blocks = json!([{ "address": "aws_autoscaling_group.counted", "provider_config_key": "aws", "expressions": link }]);

    let report = estimate(&plan(&changes, blocks));

    assert_eq!(report.resources[0].after, "73".parse().ok());
    assert_eq!(
        report.resources[0]
            .remarks
            .iter()
            .filter(|one| one.ends_with("use aws_launch_template.it[1]"))
            .count(),
        1
    );
    assert_eq!(report.resources[1].reason.as_deref(), Some("the plan does not identify its launch template"));
}

#[test]
fn a_group_is_priced_at_its_new_minimum_and_with_the_version_that_it_pins() {
    let template = |size, latest: Value| json!({ "id": "lt", "instance_type": size, "latest_version": latest, "default_version": 2 });
    let instances = |version: &str, minimum: i64| {
        let group = json!({ "desired_capacity": 1, "min_size": minimum, "launch_template": [{ "id": "lt", "version": version }] });
        let (before, after) = (template("a.large", json!(2)), template("a.small", Value::Null));
        let edit =
            change("aws_launch_template.it", "update", before, after, json!({ "latest_version": true }));
        let plan = plan(&[edit, created("aws_autoscaling_group.it", group)], json!([]));
        let bill = plan.bill("aws_autoscaling_group.it").unwrap();
        bill.parts
            .first()
            .map(|part| format!("{} {}", part.units / 730, part.key.rsplit('|').next().unwrap()))
    };

    assert_eq!(instances("$Latest", 20).as_deref(), Some("20 a.small"));
    assert_eq!(instances("2", 1).as_deref(), Some("1 a.large"));
    assert_eq!(instances("$Default", 1).as_deref(), Some("1 a.large"));
    assert_eq!(instances("1", 1), None);
}

#[test]
fn a_size_that_another_resource_computes_has_no_price() {
    for (reference, fault) in
        [("terraform_data.it.output", Some("size is known only after the apply")), ("var.size", None)]
    {
        let volume = change("aws_ebs_volume.it", "create", Value::Null, json!({}), json!({ "size": true }));
        let expressions = json!({ "size": { "references": [reference] } });
        let block = json!({ "address": "aws_ebs_volume.it", "provider_config_key": "aws", "expressions": expressions });

        assert_eq!(
            plan(&[volume], json!([block])).bill("aws_ebs_volume.it").unwrap().fault.as_deref(),
            fault
        );
    }
}

#[test]
fn a_scaling_target_applies_only_to_the_table_that_it_refers_to() {
    let table = json!({ "name": "orders", "read_capacity": 1 });
    let target = json!({ "scalable_dimension": "dynamodb:table:ReadCapacityUnits", "resource_id": "table/orders",
                         "min_capacity": 5 });
    let changes = [
        created("aws_dynamodb_table.east", table.clone()),
        created("aws_dynamodb_table.west", table),
        created("aws_appautoscaling_target.it", target),
    ];
    let expressions = json!({ "resource_id": { "references": ["aws_dynamodb_table.west.name", "aws_dynamodb_table.west"] } });
    let plan = plan(
        &changes,
        json!([{ "address": "aws_appautoscaling_target.it", "provider_config_key": "aws", "expressions": expressions }]),
    );

    let units = |name| plan.bill(&format!("aws_dynamodb_table.{name}")).unwrap().parts[0].units;
    assert_eq!((units("east"), units("west")), (730, 5 * 730));
}

#[test]
fn quantities_leave_out_what_is_included() {
    let database = |more: Value| {
        let mut values =
            json!({ "engine": "postgres", "instance_class": "db.m5.xlarge", "allocated_storage": 400 });
        values.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        values
    };
    for (kind, values, expected) in [
        ("ebs_volume", json!({ "type": "gp3", "size": 10, "iops": 3000, "throughput": 125 }), &[10][..]),
        ("ebs_volume", json!({ "type": "gp3", "size": 10, "iops": 3500, "throughput": 200 }), &[10, 500, 75]),
        ("ebs_volume", json!({ "type": "io2", "size": 10, "iops": 70000 }), &[10, 32_000, 32_000, 6_000]),
        (
            "db_instance",
            database(json!({ "storage_type": "gp3", "iops": 12500, "storage_throughput": 500 })),
            &[730, 400, 500],
        ),
        ("db_instance", database(json!({ "engine_version": "14.9" })), &[730, 400]),
        (
            "db_instance",
            database(json!({ "engine_version": "13.4", "multi_az": true })),
            &[730, 400, 8 * 730],
        ),
        ("eks_cluster", json!({ "version": "1.32" }), &[730, 730]),
        ("eks_cluster", json!({ "version": "1.33" }), &[730]),
        (
            "elasticache_replication_group",
            json!({ "node_type": "c", "num_node_groups": 2, "replicas_per_node_group": 1 }),
            &[4 * 730],
        ),
        (
            "dynamodb_table",
            json!({ "read_capacity": 1, "global_secondary_index": [{ "read_capacity": 2 }] }),
            &[3 * 730],
        ),
        ("dynamodb_table", json!({ "billing_mode": "PAY_PER_REQUEST" }), &[]),
    ] {
        let address = format!("aws_{kind}.it");
        let plan = plan(&[created(&address, values.clone())], json!([]));
        let bill = plan.bill(&address).unwrap();
        assert_eq!(
            (Vec::from_iter(bill.parts.iter().map(|part| part.units)), &bill.fault),
            (expected.to_vec(), &None),
            "{values}"
        );
    }
}

#[test]
fn an_instance_is_priced_with_the_system_of_its_image() {
    for (details, ami, expected) in [
        ("Windows", "ami-new", Ok("instance|Windows|Shared|a.large")),
        ("Windows", "ami-earlier", Ok("instance|Windows|Shared|a.large")),
        ("Linux/UNIX", "ami-new", Ok("instance|Linux|Shared|a.large")),
        ("SUSE Linux", "ami-new", Err("AWS prices do not cover images with SUSE Linux")),
    ] {
        let image = json!({ "address": "data.aws_ami.it", "mode": "data", "type": "aws_ami",
                            "values": { "id": "ami-new", "platform_details": details } });
        let expressions = json!({ "ami": { "references": ["data.aws_ami.it.id", "data.aws_ami.it"] } });
        let block =
            json!({ "address": "aws_instance.it", "provider_config_key": "aws", "expressions": expressions });
        let instance = json!({ "instance_type": "a.large", "ami": ami, "region": "eu-west-1" });
        let plan = json!({
            "format_version": "1.2", "resource_changes": [created("aws_instance.it", instance)],
            "prior_state": { "values": { "root_module": { "resources": [image] } } },
            "configuration": { "root_module": { "resources": [block] } },
        });

        let plan = AwsPlan::read(plan.to_string().as_bytes(), NaiveDate::default()).unwrap();

        let bill = plan.bill("aws_instance.it").unwrap();
        assert_eq!(bill.fault.as_deref().map_or_else(|| Ok(&*bill.parts[0].key), Err), expected);
        assert!(!bill.remarks.iter().any(|remark| remark.contains("Linux")), "{bill:?}");
    }
}

#[test]
fn aurora_serverless_costs_its_minimum_capacity_unless_it_pauses() {
    let hours = |cluster: Value, address| {
        let instance = json!({ "instance_class": "db.serverless", "engine": "aurora-mysql", "cluster_identifier": "db" });
        let mut cluster = created("aws_rds_cluster.it", cluster);
        cluster["change"]["after"]["cluster_identifier"] = json!("db");
        cluster["change"]["after"]["engine"] = json!("aurora-mysql");
        let plan = plan(&[cluster, created("aws_rds_cluster_instance.it", instance)], json!([]));
        plan.bill(address).unwrap().parts.first().map(|part| part.units / part.divisor)
    };
    let second =
        |minimum: f64| json!({ "serverlessv2_scaling_configuration": [{ "min_capacity": minimum }] });
    let first =
        |pauses: bool| json!({ "scaling_configuration": [{ "min_capacity": 2, "auto_pause": pauses }] });

    assert_eq!(hours(second(0.5), "aws_rds_cluster_instance.it"), Some(365));
    assert_eq!(hours(second(0.5), "aws_rds_cluster.it"), None);
    assert_eq!(hours(second(0.0), "aws_rds_cluster_instance.it"), None);
    assert_eq!(hours(first(false), "aws_rds_cluster.it"), Some(1460));
    assert_eq!(hours(first(true), "aws_rds_cluster.it"), None);
}

#[test]
fn an_unknown_size_in_an_update_is_no_saving() {
    let (before, after) = (json!({ "id": "vol", "size": 500 }), json!({ "id": "vol" }));
    let volume = change("aws_ebs_volume.it", "update", before, after, json!({ "size": true }));
    let expressions = json!({ "size": { "references": ["var.size"] } });
    let block =
        json!({ "address": "aws_ebs_volume.it", "provider_config_key": "aws", "expressions": expressions });

    let report = estimate(&plan(&[volume], json!([block])));

    assert_eq!((report.unpriced, report.resources[0].delta), (1, None));
}

#[test]
fn fixed_charges_without_a_rule_leave_a_resource_without_a_price() {
    for (kind, values) in [
        ("autoscaling_group", json!({ "min_size": 1, "warm_pool": [{ "pool_state": "Running" }] })),
        ("db_instance", json!({ "dedicated_log_volume": true })),
        ("lb", json!({ "minimum_load_balancer_capacity": [{ "capacity_units": 100 }] })),
    ] {
        let report = estimate(&plan(&[created(&format!("aws_{kind}.it"), values)], json!([])));
        assert!(report.resources[0].reason.as_ref().unwrap().ends_with("has no price"), "{kind}");
    }
    let schedule = estimate(&plan(&[created("aws_autoscaling_schedule.it", json!({}))], json!([])));
    assert_eq!(schedule.resources[0].remarks, ["the capacity that it schedules is not included"]);
}

#[test]
fn a_module_variable_is_unknown_only_if_its_caller_computes_it() {
    let reads = |name: &str, reference: &str| json!({ name: { "references": [reference] } });
    for (argument, has_price) in [("terraform_data.it.output", false), ("var.size", true)] {
        let block = json!({ "address": "aws_ebs_volume.it", "provider_config_key": "aws", "expressions": reads("size", "var.inner") });
        let inner = json!({ "b": { "expressions": reads("inner", "var.outer"), "module": { "resources": [block] } } });
        let outer =
            json!({ "a": { "expressions": reads("outer", argument), "module": { "module_calls": inner } } });
        let (address, after) = ("module.a.module.b.aws_ebs_volume.it", json!({ "region": "eu-west-1" }));
        let plan = json!({
            "format_version": "1.2", "configuration": { "root_module": { "module_calls": outer } },
            "resource_changes": [change(address, "create", Value::Null, after, json!({ "size": true }))],
        });

        let plan = AwsPlan::read(plan.to_string().as_bytes(), NaiveDate::default()).unwrap();

        assert_eq!(plan.bill(address).unwrap().fault.is_none(), has_price, "{argument}");
    }
}
