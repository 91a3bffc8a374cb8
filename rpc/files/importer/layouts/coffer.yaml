# The file of "coffer export wallets", as CSV or for a spreadsheet. It takes all of its headings to recognize it, because a
# column "deferred revenue" in a shop's own file may mean anything.
wallets:
  recognize:
    - [wallet, state, grant, currency, balance_minor, reserved_minor, start_time, end_time, priority, kinds, free, price_currency, price_decimals, deferred_revenue_minor]
    - [wallet, state, grant, currency, balance, reserved, start_time, end_time, priority, kinds, free, price_currency, deferred_revenue]
  columns:
    price: [deferred_revenue_minor, deferred_revenue]
  ignored: [price_decimals, availability]
# The files of "coffer export codes" and "coffer code export". Their availability also depends on the campaign.
codes:
  recognize:
    - [code, code_id, state, payload_inherited, availability]
  ignored: [availability]
