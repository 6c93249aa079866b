# For GitHub: builds, tests, signs and publishes the release of a tag. deploy/docs/development/RELEASING.md names the settings that it needs.
name: release
on:
  push:
    tags: ["v*"]
permissions: {}
concurrency: release
env:
  IMAGE_REGISTRY: ${{ vars.IMAGE_REGISTRY }}
defaults:
  run: {shell: bash}
jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    permissions: {contents: read}
    steps:
      - uses: actions/checkout@v4
        with: {persist-credentials: false}
      - run: echo "Images go to ${IMAGE_REGISTRY:?set this variable of the repository; see deploy/docs/development/RELEASING.md}"
      - run: deploy/package/release check "$GITHUB_REF_NAME"

  advisories:
    needs: check
    permissions: {contents: read}
    uses: ./.github/workflows/advisories.yml

  packages:
    needs: check
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    # The image takes its C libraries from this system. The tests need the rights to create namespaces.
    container: {image: "debian:12", options: --privileged}
    timeout-minutes: 180
    permissions: {contents: read}
    steps:
      - name: Install the tools
        run: |
          apt-get update
          mkdir -p /usr/share/man/man1
          apt-get install -y --no-install-recommends ca-certificates git maven binutils rpm \
            mmdebstrap iproute2 procps systemd curl jq openssl bzip2 podman crun netavark catatonit iptables
          git config --global --add safe.directory '*'
      - uses: actions/checkout@v4
        with: {persist-credentials: false}
      # Temurin runs with old C libraries. The JDK of a distribution needs that distribution.
      - uses: actions/setup-java@v4
        with: {distribution: temurin, java-version: "25"}
      - run: ./ninebark package archive deb rpm image chart
      # MinIO's client, which the set-ups in deploy/package/containers run beside the server, and Python for the tests.
      - uses: mamba-org/setup-micromamba@v2
        with: {environment-name: mc, create-args: minio-client=2025.05.21.01.59.54 python=3.15 boto3, init-shell: none}
      - run: PATH=$MAMBA_ROOT_PREFIX/envs/mc/bin:$PATH deploy/package/test archive deb images
      - run: PATH=$MAMBA_ROOT_PREFIX/envs/mc/bin:$PATH deploy/package/test upgrade
      - uses: actions/upload-artifact@v4
        with:
          name: build-${{ matrix.runner }}
          path: |
            target/ninebark*
            target/SHA256SUMS
          if-no-files-found: error
          overwrite: true

  engines:
    needs: packages
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions: {contents: read}
    steps:
      - uses: actions/checkout@v4
        with: {persist-credentials: false}
      - uses: actions/download-artifact@v4
        with: {name: build-ubuntu-24.04, path: target}
      - run: |
          sudo apt-get update
          sudo apt-get install -y podman crun netavark aardvark-dns catatonit containerd runc containernetworking-plugins \
            xfsprogs
      - uses: mamba-org/setup-micromamba@v2
        with:
          environment-name: engines
          init-shell: none
          create-args: >-
            kubernetes-server=1.34 kubernetes-node=1.34 kubernetes-client=1.34 kubernetes-helm=4 etcd coredns
            docker-compose minio-server minio-client python=3.15 boto3
      - run: |
          for kind in compose chart; do sudo env "PATH=$MAMBA_ROOT_PREFIX/envs/engines/bin:$PATH" deploy/package/test $kind; done

  site:
    needs: check
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions: {contents: read}
    steps:
      - uses: actions/checkout@v4
        with: {persist-credentials: false}
      - uses: actions/setup-python@v6
      - run: ./ninebark site
      - uses: actions/upload-pages-artifact@v3
        with: {path: target/site, retention-days: 30}

  # Only this job has the key. It runs no build and no package.
  sign:
    needs: [advisories, packages, engines, site]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    environment: release
    permissions: {contents: read}
    steps:
      - uses: actions/checkout@v4
        with: {persist-credentials: false}
      - uses: actions/download-artifact@v4
        with: {pattern: build-*, path: target/builds}
      - run: deploy/package/release collect target/release target/builds/*
      - run: deploy/package/release sign target/release
        env:
          SIGNING_KEY: ${{ secrets.SIGNING_KEY }}
      - uses: actions/upload-artifact@v4
        with: {name: release, path: target/release, overwrite: true}

  image:
    needs: sign
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions: {contents: read, packages: write}
    steps:
      - uses: actions/checkout@v4
        with: {persist-credentials: false}
      - uses: actions/download-artifact@v4
        with: {name: release, path: target/release}
      - run: printenv TOKEN | skopeo login --username "$GITHUB_ACTOR" --password-stdin "$IMAGE_REGISTRY"
        env:
          TOKEN: ${{ github.token }}
      - run: deploy/package/release image target/release "$IMAGE_REGISTRY/$GITHUB_REPOSITORY"

  publish:
    needs: image
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions: {contents: write}
    steps:
      - uses: actions/checkout@v4
        with: {persist-credentials: false}
      - uses: actions/download-artifact@v4
        with: {name: release, path: target/release}
      - run: deploy/package/release publish target/release "$IMAGE_REGISTRY/$GITHUB_REPOSITORY"
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}

  pages:
    needs: publish
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    environment:
      name: github-pages
      url: ${{ steps.pages.outputs.page_url }}
    permissions: {pages: write, id-token: write}
    steps:
      - id: pages
        uses: actions/deploy-pages@v4
