kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
name: windlass-test
containerdConfigPatches:
  - |-
    [plugins."io.containerd.grpc.v1.cri".registry]
      config_path = "/etc/containerd/certs.d"
nodes:
  - role: control-plane
  - { role: worker, labels: { topology.kubernetes.io/zone: zone-1 } }
  - { role: worker, labels: { topology.kubernetes.io/zone: zone-2 } }
  - { role: worker, labels: { topology.kubernetes.io/zone: zone-3 } }
