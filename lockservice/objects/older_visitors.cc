#include "lockservice/objects/older_visitors.h"

#include "lockservice/objects/query.h"

namespace lockservice {

Take::operator Touch() const { return {}; }
Give::operator Touch() const { return {}; }
Confirm::operator Touch() const { return {}; }
Break::operator Touch() const { return {}; }
Transact::operator Touch() const { return {}; }
LeaseCall::operator Touch() const { return {}; }
Traced::operator Touch() const { return {}; }

EditKeys::operator RenewLease() const { return {}; }
EnterHold::operator RenewLease() const { return {}; }
LeaveHold::operator RenewLease() const { return {}; }
DrawPermits::operator RenewLease() const { return {}; }

DescribeLock::operator GetTotals() const { return {}; }
GetValue::operator GetTotals() const { return {}; }
ListValues::operator GetTotals() const { return {}; }
ReadEvents::operator GetTotals() const { return {}; }
DescribeLease::operator GetTotals() const { return {}; }

LockDetail::operator Totals() const { return {}; }
ValueView::operator Totals() const { return {}; }
ValueViews::operator Totals() const { return {}; }
EventPage::operator Totals() const { return {}; }
LeaseView::operator Totals() const { return {}; }

}  // namespace lockservice
