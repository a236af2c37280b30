# configmap.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: ward-seven
  labels:
    app.kubernetes.io/name: wardmesh-sensor
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: sensor
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-sensor-0.7.0
data:
  sensor.toml: |
    source = [{ path = "/zeek/current", type = "zeek" }]
    
    [capture]
    interfaces = ["eth1", "eth2"]
    readers = 2
    ring_bytes = 33554432
    
    [log]
    format = "json"
    
    [privacy]
    exclude_networks = ["10.99.0.0/16"]
    exclude_vlans = [99]
    mask_owner_names = true
    
    [spool]
    budget_bytes = 4294967296
    folder = "/var/lib/wardmesh-sensor/spool"
    
    [uplink]
    addresses = ["wardmesh-0.sensors.example.org:4433", "wardmesh-1.sensors.example.org:4433"]
    proxy = "http://proxy.example.org:3128"
    transport = "tcp"

# daemonset.yaml
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: ward-seven
  labels:
    app.kubernetes.io/name: wardmesh-sensor
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: sensor
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-sensor-0.7.0
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: wardmesh-sensor
      app.kubernetes.io/instance: wardmesh
      app.kubernetes.io/component: sensor
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      maxUnavailable: 1
  template:
    metadata:
      labels:
        app.kubernetes.io/name: wardmesh-sensor
        app.kubernetes.io/instance: wardmesh
        app.kubernetes.io/component: sensor
        example.org/tier: edge
      annotations:
        checksum/config: fc61126a4fcfce5086f252a0497d5dd1973f9d594c783785f8f5ff4ef8d8f097
        example.org/site: ward-seven
    spec:
      # The mirror port is the machine's.
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      automountServiceAccountToken: false
      # Variables for each Service of the namespace could be taken for settings.
      enableServiceLinks: false
      serviceAccountName: wardmesh-sensor
      imagePullSecrets:
        - name: registry
      priorityClassName: system-node-critical
      nodeSelector:
        example.org/mirror-port: "true"
      tolerations:
        - operator: Exists
      securityContext:
        seLinuxOptions:
          type: spc_t
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 30
      initContainers:
        # Makes the machine's identity, once; the key never leaves it.
        - name: enrol
          image: wardmesh-sensor@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
          imagePullPolicy: IfNotPresent
          args:
            - enroll
            - --server=wardmesh-0.sensors.example.org:4433
            - --token-file=/run/secrets/wardmesh/token
            - --config=/etc/wardmesh-sensor/sensor.toml
            - --if-needed
          env:
            - {name: WARDMESH__UPLINK__PROXY, valueFrom: {secretKeyRef: {name: "site-proxy", key: url}}}
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 250m
              memory: 256Mi
          securityContext:
            runAsUser: 0
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: config, mountPath: /etc/wardmesh-sensor, readOnly: true}
            - {name: data, mountPath: /var/lib/wardmesh-sensor}
            - {name: token, mountPath: /run/secrets/wardmesh, readOnly: true}
      containers:
        - name: sensor
          image: wardmesh-sensor@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
          imagePullPolicy: IfNotPresent
          args: [run, --config, /etc/wardmesh-sensor/sensor.toml]
          env:
            - name: WARDMESH__UPLINK__PROXY
              valueFrom:
                secretKeyRef:
                  key: url
                  name: site-proxy
            - name: WARDMESH__LOG__FILTER
              value: debug
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 250m
              memory: 256Mi
          # Kubernetes gives capabilities to root alone. This one may listen and nothing else, and gives that up as well
          # once its sockets are open.
          securityContext:
            runAsUser: 0
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL], add: [NET_RAW]}
          volumeMounts:
            - {name: config, mountPath: /etc/wardmesh-sensor, readOnly: true}
            - {name: data, mountPath: /var/lib/wardmesh-sensor}
            - mountPath: /zeek
              name: zeek
              readOnly: true
      volumes:
        - name: config
          configMap: {name: ward-seven}
        - name: data
          hostPath: {path: /var/lib/wardmesh-sensor, type: DirectoryOrCreate}
        - name: token
          secret:
            secretName: site-token
            # Machines that are enrolled start without it: delete it once all are.
            optional: true
            defaultMode: 0400
        - hostPath:
            path: /opt/zeek/logs
          name: zeek

# extra.yaml
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: 'wardmesh-more'
