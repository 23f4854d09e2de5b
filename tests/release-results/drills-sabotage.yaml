result: passed
passed: 9
failed: 0
skipped: 0
minutes: 26
ran: 'checkout --long A_sabotage_is_caught_by_the_check_that_claims_to Every_sabotage_still_fits_its_source A_store_that_changes_the_settings_of_Patroni_is_caught_with_lost_rows'
commit: "3da17728"
