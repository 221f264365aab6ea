# Everything a person or a CI job does here. Recipes find or install what they need; see infra/scripts/lib.sh.
.DEFAULT_GOAL := help
SHELL := /bin/bash
.PHONY: demo up test ci bench soak conformance clean help build fmt lint schema openapi

demo: ## A change from Git to applied and a service from order to expiry, here, in under two minutes
	@infra/scripts/demo.sh

up: ## Start Plumbline here and leave it running; UP='--port 9000' passes options
	@infra/scripts/up.sh $(UP)

test: ## Every test, with a private Postgres; TEST='queue::' runs what matches
	@infra/scripts/test.sh $(TEST)

ci: ## All that CI checks: format, lints, migrations, documents, tests, demo
	@infra/scripts/ci.sh

bench: ## Measure the budgets of the design; fails over budget; BENCH='queue state' runs some
	@infra/scripts/bench.sh $(BENCH)

soak: ## Run seeded fault schedules and histories; SEED, MINUTES and WHAT may be set
	@infra/scripts/soak.sh

conformance: ## Real terraform against any state backend: URL=https://host/state/{} or a Plumbline; TOKEN, USER_NAME, METHODS=twins
	@infra/scripts/conformance.sh

build: ## Build every program
	@. infra/scripts/lib.sh && need_cargo && cargo build --workspace --bins

fmt: ## Format the code
	@. infra/scripts/lib.sh && need_cargo && cargo fmt --all && cargo fmt --manifest-path tests/provider/Cargo.toml

lint: ## Clippy, warnings are errors
	@. infra/scripts/lib.sh && need_cargo && cargo clippy --workspace --all-targets -- -D warnings

schema: ## Write migrations/schema.sql from the migrations
	@infra/scripts/generate.sh schema

openapi: ## Write docs/openapi.json from the handlers
	@infra/scripts/generate.sh openapi

clean: ## Remove what was built and cached; what 'make up' keeps stays
	@infra/scripts/clean.sh

help: ## This list
	@awk -F':.*## ' '/^[a-z-]+:.*## / { printf "  make %-8s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)
