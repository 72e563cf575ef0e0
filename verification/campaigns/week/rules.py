"""The numbers that the shop runs by, and that the audit holds it to."""

ACK_SECONDS = 15
RATE = 3
MAX_RUNNING = 3
SICK_CUSTOMER = "customer-13"
MONTH_SECONDS = 30 * 86400
