# The API behind a Gateway, with certificates by cert-manager.
tls:
  mode: certManager
api:
  route:
    enabled: true
    parentRefs: [{name: main, namespace: gateway}]
    host: wardmesh.example.org
    caConfigMap: wardmesh-api-ca
