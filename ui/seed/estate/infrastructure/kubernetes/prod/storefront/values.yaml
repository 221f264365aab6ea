replicas: 3
coupons: true
