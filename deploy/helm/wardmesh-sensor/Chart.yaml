apiVersion: v2
name: wardmesh-sensor
description: Wardmesh sensors on the machines whose mirror ports they listen on
type: application
# Raised with every change of the chart that is released.
version: 0.7.0
# The version of the workspace (Cargo.toml): the default tag of the image.
appVersion: "0.7.0"
kubeVersion: ">=1.27.0-0"
keywords: [asset-inventory, medical-devices, network-monitoring]
