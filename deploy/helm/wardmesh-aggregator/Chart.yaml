apiVersion: v2
name: wardmesh-aggregator
description: One, three or five Wardmesh nodes that agree on one inventory of all sites
type: application
# Raised with every change of the chart that is released.
version: 0.7.0
# The version of the workspace (Cargo.toml): the default tag of the image.
appVersion: "0.7.0"
# 1.27 has persistentVolumeClaimRetentionPolicy and unhealthyPodEvictionPolicy.
kubeVersion: ">=1.27.0-0"
keywords: [asset-inventory, medical-devices, network-monitoring]
