"""Handles and clients can go to another process, also to one with a later release."""

import base64
import pickle
import unittest

from blipmq import Client, Queue
from blipmq._client import transport_of

# Release 1.7.0's pickle of the handle below.
RELEASED = base64.b64decode(
    "gASVBQIAAAAAAACMDmJsaXBtcS5faGFuZGxllIwJSm9iSGFuZGxllJOUKYGUfZQojAdfY2xpZW50lIwOYmxpcG1xLl9jbGllbnSUjAZDbGllbn"
    "SUk5QpgZR9lCiMCl90cmFuc3BvcnSUjBFibGlwbXEuX3RyYW5zcG9ydJSMCVRyYW5zcG9ydJSTlCmBlH2UKIwGc2VjdXJllImMB2NvbnRleHSU"
    "TowHaGVhZGVyc5R9lIwEY2VydJROjAtvd25fY29udGV4dJSJjAZrZWVwZXKUiIwLY3JlZGVudGlhbHOUjACUToaUjA5hbnN3ZXJfc2Vjb25kc5"
    "RHQCQAAAAAAACMBW5vZGVzlF2UaAyMBE5vZGWUk5QoiYwJMTI3LjAuMC4xlEsBaBl0lIGUYYwIaWRlbnRpdHmUaCKFlGgZToeUjAVsaW5rc5SM"
    "EmJsaXBtcS5fYmFja2dyb3VuZJSMClBlclByb2Nlc3OUk5SMCWZ1bmN0b29sc5SMB3BhcnRpYWyUk5SMDGJsaXBtcS5fbGlua5SMCGxpbmtfZm"
    "9ylJOUhZRSlChoL2glhZR9lE50lGKFlFKUdWKMB3RpbWVvdXSUSwB1YowGX2dyb3VwlIwHd29ya2Vyc5SMBXRvcGljlIwBcZSMAmlklIwDMDo3"
    "lIwJZHVwbGljYXRllE6MC19jYW5kaWRhdGVzlF2UdWIu"
)


class PicklesTest(unittest.TestCase):
    def test_a_handle_keeps_its_job_and_its_broker(self):
        current = pickle.dumps(Queue("q", Client("127.0.0.1:1", timeout=0)).job("0:7"))
        for handle in map(pickle.loads, (RELEASED, current)):
            found = handle.id, handle.duplicate, handle._client.timeout, str(transport_of(handle._client).current)
            self.assertEqual(found, ("0:7", None, 0, "127.0.0.1:1"))
