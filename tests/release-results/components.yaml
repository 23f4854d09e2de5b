result: passed
passed: 155
failed: 0
skipped: 0
minutes: 35
ran: 'checkout --long HiddenOutageTests UnresponsiveMemberTests ListFloodTests WatchEquivalenceTests LinearizabilityTests PowerCutTests EvictionTests PersistentVolumeTests BrowserTests NoisyNeighbourTests ServiceScaleTests FuzzTests FailoverTests VolumeBackupSpeedTests LongTestsTests'
commit: "ca24a169"
