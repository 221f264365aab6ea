apiVersion: v2
name: web
description: A web server
version: 1.0.0
appVersion: "1.27"
