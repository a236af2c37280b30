# configmap.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: wardmesh-sensor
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
    [capture]
    interfaces = ["eth1"]
    
    [log]
    format = "json"
    
    [spool]
    folder = "/var/lib/wardmesh-sensor/spool"
    
    [uplink]
    addresses = ["wardmesh-ingest.wardmesh.svc.cluster.local:4433"]

# daemonset.yaml
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: wardmesh-sensor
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
      maxUnavailable: 10%
  template:
    metadata:
      labels:
        app.kubernetes.io/name: wardmesh-sensor
        app.kubernetes.io/instance: wardmesh
        app.kubernetes.io/component: sensor
      annotations:
        checksum/config: 474a4cb8212ad6c7f53a5f9e9a67d790dde2abffcff6c723c703332d684a00b9
    spec:
      # The mirror port is the machine's.
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      automountServiceAccountToken: false
      # Variables for each Service of the namespace could be taken for settings.
      enableServiceLinks: false
      tolerations:
        - operator: Exists
      securityContext:
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 30
      initContainers:
        # Makes the machine's identity, once; the key never leaves it.
        - name: enrol
          image: wardmesh-sensor:0.7.0
          imagePullPolicy: IfNotPresent
          args:
            - enroll
            - --server=wardmesh-ingest.wardmesh.svc.cluster.local:4433
            - --token-file=/run/secrets/wardmesh/token
            - --config=/etc/wardmesh-sensor/sensor.toml
            - --if-needed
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
          image: wardmesh-sensor:0.7.0
          imagePullPolicy: IfNotPresent
          args: [run, --config, /etc/wardmesh-sensor/sensor.toml]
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
      volumes:
        - name: config
          configMap: {name: wardmesh-sensor}
        - name: data
          hostPath: {path: /var/lib/wardmesh-sensor, type: DirectoryOrCreate}
        - name: token
          secret:
            secretName: wardmesh-sensor-token
            # Machines that are enrolled start without it: delete it once all are.
            optional: true
            defaultMode: 0400
