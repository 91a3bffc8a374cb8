# Alipay: the trade bill's details, also inside the zip archive that holds its summary.
# The payment's id is the merchant's order number (out_trade_no).
kind: statement
columns:
  payment: 商户订单号
  refund: 退款批次号/请求号
  reference: 支付宝交易号
  amount: 订单金额（元）
  date: 完成时间
  type: 业务类型
optional: [refund]
currency: CNY
encoding: gbk
zip_skip: 汇总
types:
  paid: [交易]
  returned: [退款]
