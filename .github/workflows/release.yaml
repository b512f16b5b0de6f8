name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: write

jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 24 }
      - name: Compare the tag with package.json
        run: test "$GITHUB_REF_NAME" = "v$(jq --raw-output .version package.json)"
      - run: npm ci
      - name: Build the archive
        run: mkdir "$RUNNER_TEMP/assets" && npm run pack -- --pack-destination "$RUNNER_TEMP/assets"
      - name: Build the images
        run: |
          images=$(npm run --silent images -- node detector traffic windlass watcher)
          for image in $images; do
            buildah push "$image" "docker-archive:$RUNNER_TEMP/assets/image-${image//[\/:]/-}.tar:$image"
          done
      - name: Draft the release
        working-directory: ${{ runner.temp }}/assets
        run: |
          sha256sum -- *.tgz *.tar >SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --draft --notes 'See docs/upgrading.md.' ./*
        env:
          GH_TOKEN: ${{ github.token }}
