result: passed
passed: 23
failed: 0
skipped: 0
minutes: 41
ran: 'tests --long KernelWireGuardTests WireGuardFailureTests'
commit: "fcd995b3"
