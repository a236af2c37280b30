# certificates.yaml
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: wardmesh-self-signed
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: wardmesh-api-ca
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  isCA: true
  commonName: wardmesh api-ca
  secretName: wardmesh-api-ca
  duration: 87600h
  renewBefore: 8760h
  privateKey:
    algorithm: ECDSA
    size: 256
    encoding: PKCS8
    # With a new key, nobody would trust what the old one has signed. cert-manager makes one since 1.18 unless told.
    rotationPolicy: Never
  usages: [cert sign, crl sign]
  issuerRef: {name: wardmesh-self-signed, kind: Issuer, group: cert-manager.io}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: wardmesh-ingest-ca
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  isCA: true
  commonName: wardmesh ingest-ca
  secretName: wardmesh-ingest-ca
  duration: 87600h
  renewBefore: 8760h
  privateKey:
    algorithm: ECDSA
    size: 256
    encoding: PKCS8
    # With a new key, nobody would trust what the old one has signed. cert-manager makes one since 1.18 unless told.
    rotationPolicy: Never
  usages: [cert sign, crl sign]
  issuerRef: {name: wardmesh-self-signed, kind: Issuer, group: cert-manager.io}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: wardmesh-raft-ca
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  isCA: true
  commonName: wardmesh raft-ca
  secretName: wardmesh-raft-ca
  duration: 87600h
  renewBefore: 8760h
  privateKey:
    algorithm: ECDSA
    size: 256
    encoding: PKCS8
    # With a new key, nobody would trust what the old one has signed. cert-manager makes one since 1.18 unless told.
    rotationPolicy: Never
  usages: [cert sign, crl sign]
  issuerRef: {name: wardmesh-self-signed, kind: Issuer, group: cert-manager.io}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: wardmesh-api
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  ca:
    secretName: wardmesh-api-ca
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: wardmesh-api-tls
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  commonName: wardmesh-api
  secretName: wardmesh-api-tls
  duration: 2160h
  renewBefore: 720h
  privateKey:
    algorithm: ECDSA
    size: 256
    encoding: PKCS8
    rotationPolicy: Always
  usages: [digital signature, server auth]
  dnsNames:
    - "wardmesh-api"
    - "wardmesh-api.wardmesh.svc"
    - "wardmesh-api.wardmesh.svc.cluster.local"
    - "*.wardmesh-nodes"
    - "*.wardmesh-nodes.wardmesh.svc"
    - "*.wardmesh-nodes.wardmesh.svc.cluster.local"
    - localhost
  issuerRef:
    group: cert-manager.io
    kind: Issuer
    name: wardmesh-api

# route.yaml
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: wardmesh
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  parentRefs:
    - name: main
      namespace: gateway
  hostnames: ["wardmesh.example.org"]
  rules:
    - backendRefs: [{name: wardmesh-api, port: 8443}]
      # Imports and event streams outlast a gateway's default timeout.
      timeouts: {request: 0s}
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata:
  name: wardmesh
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  targetRefs: [{group: "", kind: Service, name: wardmesh-api}]
  validation:
    hostname: wardmesh-api.wardmesh.svc
    caCertificateRefs:
      - {group: "", kind: ConfigMap, name: wardmesh-api-ca}
