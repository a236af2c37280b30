# Builds a tag's release, attests its provenance and uploads it as a draft. See docs/develop/testing.md#releases.
name: release

on:
  push:
    tags: ["v*"]

permissions: {}

jobs:
  # The dependencies' build scripts run here, so this job cannot write to the repository.
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Install the Rust of rust-toolchain.toml, with the tools for profile-guided optimisation
        run: |
          rustup toolchain install
          rustup component add llvm-tools
      - name: Build the release
        run: deploy/package/build target/shipped --tag "$GITHUB_REF_NAME"
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        with:
          name: release
          path: |
            target/shipped
            !target/shipped/image-*/**
          if-no-files-found: error
          retention-days: 7

  # Apart from the build, so that no build script can sign in the workflow's name.
  attest:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      attestations: write
      contents: read
      id-token: write
    steps:
      - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
        with:
          name: release
      - name: Check the files of SHA256SUMS
        run: sha256sum --check --strict SHA256SUMS
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-checksums: SHA256SUMS

  publish:
    needs: attest
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
        with:
          name: release
      - name: Upload the files of SHA256SUMS to a draft release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          sha256sum --check --strict SHA256SUMS
          mapfile -t files < <(cut -c 67- SHA256SUMS)
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "Wardmesh ${GITHUB_REF_NAME#v}" \
            --notes 'CHANGELOG.md lists the upgrade steps and the changes.' SHA256SUMS "${files[@]}"
