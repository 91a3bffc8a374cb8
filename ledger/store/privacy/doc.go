// Package privacy exports and erases the personal data of one subject, and drops the attributes of old orders.
//
// All three walk a list of stages (stages.go). A stage scans a table and describes a change to each row that matches:
// an export reports the row, and the others apply the change. So an export shows what an erasure would remove.
//
// In the tables that grow with orders and wallets, a stage reads only the rows that package hints finds (find.go). It
// scans the table whenever that package cannot answer.
//
// # Values
//
// An erasure first learns the other attributes of the subject's orders, such as an e-mail address. It removes them all
// from those orders. Elsewhere it removes only the values that no other order has, so erasing a customer neither
// resets the limit of a store nor lifts the block on a shared device.
//
// # Reasons and goodwill wallets
//
// The hash chain cannot change, so it holds neither the reason that staff type into the console nor the customer who
// gets a new goodwill wallet. It has a reference and a random name, and erasable rows say what they stand for.
//
// # Counters
//
// An anonymized attempt leaves its usage of per-subject counters behind as past usage, so no counter changes and the
// audit still adds up. A later stage deletes the counters of the subject's own values together with their past usage.
//
// # Crashes
//
// Every change is idempotent, and commits together with the task's row. An erasure that meets unfinished work starts
// again later from its first stage. Commands know nothing of erasures, so an order that arrives behind the scan stays.
//
// # What is read
//
// The index has the attributes of archived orders only as hashes, which an erasure deletes. Tables with free text are
// searched in full, as are the exceptions of limits that count by several attributes.
//
// The daily sweep for privacy.attribute_retention reads the orders that have reached that age since its last run, and
// deletes the exceptions of limits that ended that long ago. It reads all orders the first time, and after
// privacy.keep_attributes changes. The first sweep also has the index file all orders by day, and exports and erasures
// read all orders until that is done. If a sweep is interrupted in an archive file, hashes of dropped values can stay
// in the order index.
package privacy
