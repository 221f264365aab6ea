replicas: 1
tag: 3.8.1
cacheSeconds: 60
volume: { name: uploads, size: 20Gi }
coupons: false
