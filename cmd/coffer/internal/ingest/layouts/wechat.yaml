# WeChat Pay: the trade bill of type ALL. The payment's id is the merchant's order number (out_trade_no).
kind: statement
columns:
  payment: 商户订单号
  refund: 商户退款单号
  reference: 微信订单号
  modification: 微信退款单号
  credit: [订单金额, 总金额]
  debit: [申请退款金额, 退款金额]
  currency: 货币种类
  date: 交易时间
  type: 交易状态
  status: 退款状态
optional: [refund, modification, status]
encoding: gbk
types:
  paid: [SUCCESS]
  returned: [REFUND, REVOKED]
statuses:
  booked: ["", SUCCESS, PROCESSING] # a later bill does not repeat a refund that was still processing
  review: [CHANGE]
  ignored: [FAIL]
