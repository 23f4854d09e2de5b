result: passed
passed: 96
failed: 0
skipped: 0
minutes: 3
ran: 'conformance --skip \[sig-(api-machinery|apps|scheduling|node|storage)\]'
commit: "3d6a1cdc"
package: 0.13.0-g5cd32540
build: native
sha256: aedc201f65cdad9ba2f3f38805f75cb09a4e54468ddb39ee8c185ba17916b908
