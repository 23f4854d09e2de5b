result: passed
passed: 3
failed: 0
skipped: 0
minutes: 8
ran: 'tests --long CsiHostPathTests FlannelTests RealAddOnTests'
commit: "59b6a32d"
