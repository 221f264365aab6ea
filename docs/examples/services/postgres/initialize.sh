#!/bin/sh
# Creates the data directory, with the database `app` and its owner, unless the volume already has one.
set -eu

if [ ! -d "$PGDATA" ]; then
  # Renamed last, so that an interrupted attempt starts over.
  draft=$PGDATA.new
  rm -rf "$draft"
  initdb --pgdata "$draft" --encoding UTF8 --locale C.UTF-8 --data-checksums --auth-local trust --auth-host scram-sha-256
  echo "host all all all scram-sha-256" >>"$draft/pg_hba.conf"
  # A failed statement is not logged, because it can contain the password.
  postgres --single -D "$draft" -c exit_on_error=on -c log_min_error_statement=panic postgres <<SQL
CREATE ROLE app LOGIN PASSWORD '$(cat /credentials/password)'
CREATE DATABASE app OWNER app
SQL
  mv "$draft" "$PGDATA"
  sync "${PGDATA%/*}"
fi
# fsGroup can make the directory group-writable, which PostgreSQL rejects.
chmod 700 "$PGDATA"
