result: passed
passed: 157
failed: 0
skipped: 0
minutes: 31
ran: 'checkout --long HiddenOutageTests UnresponsiveMemberTests ListFloodTests WatchEquivalenceTests LinearizabilityTests PowerCutTests EvictionTests PersistentVolumeTests BrowserTests NoisyNeighbourTests ServiceScaleTests FuzzTests FailoverTests VolumeBackupSpeedTests LongTestsTests'
commit: "5ea26ef1"
