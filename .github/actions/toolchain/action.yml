name: Toolchain
description: The compilers and runtimes that README.md and CONTRIBUTING.md ask for, which are newer than the runner's.
runs:
  using: composite
  steps:
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
    - uses: actions/setup-go@v5
      with:
        go-version: "1.27"
        cache: false
    - uses: actions/setup-java@v4
      with:
        distribution: temurin
        java-version: "25"
    - uses: actions/setup-node@v4
      with:
        node-version: "26"
    - name: Install GCC, CMake and Python, and let apt offer clang 22
      shell: bash
      run: |
        sudo env "PATH=$PATH" cmake/toolchain /usr/local
        curl -fsS https://apt.llvm.org/llvm-snapshot.gpg.key | sudo tee /etc/apt/trusted.gpg.d/llvm.asc >/dev/null
        sudo add-apt-repository -y "deb https://apt.llvm.org/noble/ llvm-toolchain-noble-22 main"
