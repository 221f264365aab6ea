apiVersion: v2
name: shop
description: One object of every kind that charts commonly have, and a hook
version: 0.1.0
appVersion: "1"
