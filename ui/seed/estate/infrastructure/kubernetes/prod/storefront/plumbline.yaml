helm:
  release_name: storefront
  namespace: shop-prod
  chart: ../../../charts/storefront
  values: [values.yaml]
