replicas: 4
tag: 3.9.0
cacheSeconds: 3600
volume: { name: media, size: 100Gi }
