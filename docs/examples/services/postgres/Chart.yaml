apiVersion: v2
name: postgres
description: A PostgreSQL server with one database
version: 1.0.0
