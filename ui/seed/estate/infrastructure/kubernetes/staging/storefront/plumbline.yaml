helm:
  release_name: storefront
  namespace: shop-staging
  chart: ../../../charts/storefront
  values: [values.yaml]
