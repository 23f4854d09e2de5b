result: passed
passed: 7
failed: 0
skipped: 0
minutes: 11
ran: 'tests --long SystemdTests SystemdWorkerTests VirtualAddressTests ControlPlaneVipTests AddOnTests'
commit: "676680bc"
