# PayPal: the settlement report (STL) or the transaction detail report (TRR). The payment's id is the invoice ID.
# Types: https://developer.paypal.com/docs/reports/reference/tcodes/
kind: statement
columns:
  payment: Invoice ID
  reference: Transaction ID
  amount: Gross Transaction Amount
  currency: Gross Transaction Currency
  side: Transaction Debit or Credit
  date: Transaction Completion Date
  type: Transaction Event Code
  status: Transactional Status
optional: [status]
hundredths: true
skip_rows: [RH, FH, SH, SF, SC, RF, RC, FF]
types:
  paid: &payments [T0000, T0002, T0003, T0004, T0005, T0006, T0007, T0009, T0010, T0011, T0012, T0013, T0018]
  returned: [T1106, T1107, T1201]
  reversed: [T1202, T1205]
  review: [T1100, T1200, T1203, T1900, T9900]
  ignored: [
    T0001, T0008, T0100, T0101, T0102, T0103, T0104, T0106, T0107, T0113, T0114, T0200, T0201, T0202,
    T0300, T0301, T0302, T0303, T0400, T0401, T0403, T0500, T0501, T0502, T0600, T0700, T0701, T0800, T0801,
    T1101, T1102, T1104, T1105, T1108, T1109, T1110, T1111, T1300, T1301, T1302, T1500, T1501, T1502, T1503,
    T2000, T2001, T2101, T2102, T2103, T2104, T2105, T2106, T2107, T2108]
purchases: # of the shop itself, if the money moves the other way
  paid: *payments
  returned: [T1107]
statuses:
  booked: [S, V, F]
  review: [P]
  ignored: [D]
