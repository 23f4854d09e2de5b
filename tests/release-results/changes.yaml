result: passed
passed: 44
failed: 0
skipped: 0
minutes: 51
ran: 'tests --long ScalingTests UpWithFileTests LifecycleTests ChangeDrillTests'
commit: "1c4f0fc0"
