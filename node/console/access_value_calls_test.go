package console_test

// valueCalls has requests for the calls that can touch value, each of which must succeed in some run. See
// [insider.expand] for the names that start with $.
const valueCalls = `
BudgetService/CreateBudget {"budget":"$new","currency":"BRL"}
BudgetService/FundBudget {"budget":"$budget",$key,$money}
BudgetService/DefundBudget {"budget":"$budget",$key,$money}
BudgetService/FreezeBudget {"budget":"$budget",$key}
BudgetService/UnfreezeBudget {"budget":"frozen",$key}
BudgetService/CloseBudget {"budget":"$budget",$key}
BudgetService/UpdateBudget {"budget":"$budget",$key,"end_time":"$time"}
BudgetService/UpdateBudget {"budget":"ending",$key,"end_time":"$time"}
BudgetService/ReshardBudget {"budget":"ending",$key,"buckets":2}
CouponService/CreateCode {"budget":"$budget",$key}
CouponService/UpdateCode {"code":"CARD-$card","paused":$bool}
CouponService/RevokeCode {"code":"CARD-$card","reason":"r"}
CreditService/CreateWallet {"wallet":"$new","currency":"BRL","policy":{"overdraft_minor":$amount}}
CreditService/Grant {"wallet":"$wallet",$key,$money}
CreditService/Grant {"wallet":"$wallet",$key,$money,"start_time":"$time"}
CreditService/Grant {"wallet":"$wallet",$key,$money,"campaign":"$budget"}
CreditService/VoidGrant {"wallet":"expiring",$key,"grant":"a","keep_spent":$bool}
CreditService/VoidGrant {"wallet":"expiring",$key,"grant":"a","amount_minor":$amount,"into_debt":true}
CreditService/SyncPayment {"wallet":"$wallet","payment_id":"$new",$money,"price_currency":"BRL","paid":true}
CreditService/UndoVoid {"wallet":"expiring",$key,"grant":"a"}
CreditService/UndoVoid {"wallet":"expiring",$key,"grant":"a","amount_minor":$amount}
CreditService/UpdateGrant {"wallet":"expiring",$key,"grant":"a","expire_time":"$time"}
CreditService/UpdateGrant {"wallet":"small",$key,"grant":"small","never_expires":true}
CreditService/SetPlan {"wallet":"$wallet",$key,$money,"plan":"p","period":"PLAN_PERIOD_DAY","end_time":"$time"}
CreditService/EndPlan {"wallet":"planned",$key,"plan":"p"}
CreditService/UpdateWallet {"wallet":"$wallet",$key,"overdraft_minor":$amount}
CreditService/UpdateWallet {"wallet":"expiring",$key,"refund_grace":"900000s"}
CreditService/MergeWallets {"wallet":"$wallet",$key,"into":"own"}
CreditService/TransferCredits {"wallet":"$wallet",$key,$money,"into":"own"}
CreditService/RedeemCode {"wallet":"$wallet",$key,$money,"code":"PROMO","attributes":{"customer":"c"}}
CreditService/SellGiftCard {"wallet":"$new",$key,$money}
CreditService/ExtendGiftCard {"wallet":"$card",$key,"never_expires":true}
CreditService/ExtendGiftCard {"wallet":"small",$key,"never_expires":true}
CreditService/ReplaceGiftCard {"wallet":"$card",$key,"reason":"r"}
CreditService/Charge {"job_id":"$id","wallet":"$wallet",$money}
CreditService/Hold {"job_id":"$id","wallet":"$wallet",$money,$ttl}
CreditService/Refund {"job_id":"charged"}
CreditService/Reclaim {"job_id":"charged"}
CreditService/Settle {"job_id":"running","amount_minor":$amount}
CreditService/ReleaseHold {"job_id":"running"}
ImportService/ImportRecords {"update":true,"records":[{"balance":{$record}}]}
ImportService/ImportRecords {"update":true,"records":[{"balance":{$record,"expire_time":"$time"}}]}
ImportService/ImportRecords {"update":$bool,"records":[{"balance":{$record,"grant":"$id"}}]}
ImportService/ImportRecords {"update":true,"records":[{"balance":{"wallet":"$card","gift_card":true,"currency":"BRL","balance_minor":0}}]}
ImportService/ImportRecords {"update":true,"records":[{"balance":{"wallet":"$card","gift_card":true,"currency":"BRL","balance_minor":99999}}]}
FactService/SubmitFacts {"facts":[{"source":"s","event_id":"$id","kind":"FACT_KIND_JOB_FAILED","order_id":"running"}]}
PaymentService/StartPayment {"payment_id":"p","order_id":"cart","revision":1,"channel":"c","amount_minor":9,"currency":"BRL"}
PaymentService/ReportPayment {"payment_id":"p","result":"PAYMENT_RESULT_SUCCEEDED"}
PaymentService/SettlePayment {"payment_id":"p","result":"PAYMENT_RESULT_SUCCEEDED","reason":"r"}
PaymentService/RefundPayment {"payment_id":"p","refund_id":"r","amount_minor":9}
PaymentService/BookStatement {"channel":"c","bookings":[{"payment_id":"p","date":"2026-03-01","returned":$bool,"amount_minor":9,"currency":"BRL"}]}
ReservationService/HoldCart {"order_id":"priced","currency":"BRL","customer":"$wallet","use_wallet":true,"lines":[{"line_id":"a","price_minor":900000}]}
ReservationService/HoldOrder {"order_id":"cart","revision":2,$ttl,"currency":"BRL","total_minor":90000000,"benefits":[{"benefit_key":"b","wallet":"$wallet",$money}]}
ReservationService/CommitOrder {"order_id":"cart","revision":1,"payment_id":"p","amount_minor":90000000,"paid":$bool}
ReservationService/ReleaseOrder {"order_id":"cart","revision":1}
ReservationService/RefundOrder {"order_id":"cart","refund_id":"r","everything":true}
ReservationService/ReversePayment {"order_id":"cart","reversal_id":"v","payment_id":"p","wallets":"REVERSAL_WALLETS_RETURN"}
ReservationService/Reserve {"order_id":"$id","benefit_key":"b","budget":"ending",$money,$ttl}
ReservationService/Commit {$benefit}
ReservationService/Extend {$benefit,"ttl":"500000s"}
ReservationService/Release {$benefit}
ReservationService/Reclaim {$benefit}
ReservationService/Reverse {$benefit,"refund_id":"r","amount_minor":$amount}
ReservationService/Reverse {$benefit,"refund_id":"$id","amount_minor":$amount}
ReservationService/Reinstate {$benefit,"refund_id":"r"}
ReservationService/Resolve {$benefit,"operation":"OPERATION_REVERSE","id":"$id"}
ReservationService/Execute {"commands":[{"release":{$benefit}}]}
ReservationService/ExecuteBulk {"template":{"commit":{"benefit_key":"b"}},"order_ids":["held"]}
ApprovalService/Reject {"approval_id":"$request","version":1,"reason":"r"}
`

// futileCalls would create value if they succeeded.
const futileCalls = `
ApprovalService/Approve {"approval_id":"$request","version":1}
ApprovalService/SetApprovalPolicy {"policy":{}}
BudgetService/SendShare {"budget":"shared",$key,"to_region":"us","amount_minor":100000}
BudgetService/ReceiveShare {"budget":"shared",$key,$money,"from_region":"us","to_region":"eu"}
`

// otherCalls move no money themselves. They are sent with whichever common fields they have, and without any address.
const otherCalls = `
BudgetService RecoverShare
CaseService CloseCase RestoreEvents
CouponService CheckCode CheckCodes ClaimCode ClaimCodes GenerateCodes ImportCodes IssueCodes UpdateCodeBatch CancelCodeBatch
CustomerService EraseCustomer
FactService RetryFact ResolveFact
KeyService CreateKey RotateKey RevokeKey
LedgerService Reconcile
LimitService CreateLimit UpdateLimit DeleteLimit
OperatorService Audit RebuildExpiry DrainNode GoLive TakeSnapshot SetRegion DrainRegion AdvanceClock
PaymentService SetChannel DeleteChannel CloseStatement ResolveStatement
QueueService Enqueue Lease Work ExtendLease Complete Fail ReturnLease ReplayDeadLetter DiscardDeadLetter
ReportService Export
ReservationService PriceCart
SagaService StartSaga CompensateSaga RetrySaga StopSaga ResumeSaga SettleSagaStep
SinkService CreateSink UpdateSink PauseSink ResumeSink RewindSink PingSink DeleteSink RetryParked SkipParked
`

// fortunes leaves large amounts in many forms, none of which can be spent tomorrow.
const fortunes = `
BudgetService/CreateBudget {"budget":"ending","currency":"BRL","end_time":"$tonight"}
BudgetService/FundBudget {"budget":"ending",$key,$fortune}
BudgetService/CreateBudget {"budget":"shared","currency":"BRL","policy":{"region":"eu"}}
CouponService/CreateCode {"budget":"ending","code":"PROMO"}
CreditService/CreateWallet {"wallet":"own","currency":"BRL"}
CreditService/CreateWallet {"wallet":"frozen","currency":"BRL"}
BudgetService/FreezeBudget {"budget":"frozen",$key}
CreditService/CreateWallet {"wallet":"planned","currency":"BRL"}
CreditService/SetPlan {"wallet":"planned",$key,$fortune,"plan":"p","period":"PLAN_PERIOD_DAY","end_time":"$tonight"}
CreditService/SellGiftCard {"wallet":"small","idempotency_key":"small","amount_minor":5,"currency":"BRL","expire_time":"$tonight"}
CreditService/CreateWallet {"wallet":"expiring","currency":"BRL"}
CreditService/Grant {"wallet":"expiring","idempotency_key":"a","amount_minor":900000,"currency":"BRL","expire_time":"$tonight"}
CreditService/Charge {"job_id":"charged","wallet":"expiring",$fortune}
CreditService/Hold {"job_id":"running","wallet":"expiring",$fortune,$ttl}
ReservationService/Reserve {$benefit,"wallet":"expiring",$fortune,$ttl}
ReservationService/HoldOrder {"order_id":"cart","revision":1,$ttl,"currency":"BRL","total_minor":90000000,"benefits":[{"benefit_key":"b","wallet":"expiring",$fortune}]}
ImportService/ImportRecords {"records":[{"balance":{"wallet":"emptied","code":{"code":"CARD-emptied"},$opening}}]}
ImportService/ImportRecords {"update":true,"records":[{"balance":{"wallet":"emptied","gift_card":true,"currency":"BRL","balance_minor":0}}]}
ImportService/ImportRecords {"records":[{"balance":{"wallet":"shortened","code":{"code":"CARD-shortened"},$opening}}]}
CreditService/UpdateGrant {"wallet":"shortened","grant":"$imported",$key,"expire_time":"$tonight"}
ImportService/ImportRecords {"records":[{"balance":{"wallet":"defunded","code":{"code":"CARD-defunded"},$opening}}]}
BudgetService/DefundBudget {"budget":"defunded",$key,$fortune}
ImportService/ImportRecords {"records":[{"balance":{"wallet":"dated","code":{"code":"CARD-dated"},$opening,"expire_time":"$tonight"}}]}
ApprovalService/SetApprovalPolicy {"policy":{"rules":[{"operation":"APPROVAL_OPERATION_FUND","currency":"BRL","above_minor":100,"daily_cap_minor":$cap}]}}
`
