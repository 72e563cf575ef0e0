"""Handles and clients can go to another process, also to one with a later release."""

import base64
import pickle
import unittest

from blipmq import Client, Queue
from blipmq._client import transport_of

# Release 1.1.0's pickle of the handle below.
RELEASED = base64.b64decode(
    "gASVzAEAAAAAAACMDmJsaXBtcS5faGFuZGxllIwJSm9iSGFuZGxllJOUKYGUfZQojAdfY2xpZW50lIwOYmxpcG1xLl9jbGllbnSUjAZDbGllbn"
    "SUk5QpgZR9lCiMB19zZWN1cmWUiYwIX2NvbnRleHSUTowIX2hlYWRlcnOUfZSMBV9jZXJ0lE6MDF9vd25fY29udGV4dJSJjAdfa2VlcGVylIiM"
    "DF9jcmVkZW50aWFsc5SMAJROhpSMD19hbnN3ZXJfc2Vjb25kc5RHQCQAAAAAAACMB3RpbWVvdXSUSwCMBl9ub2Rlc5RdlGgGjAROb2RllJOUKI"
    "mMCTEyNy4wLjAuMZRLAWgTdJSBlGGMCV9pZGVudGl0eZRoHYWUaBNOh5SMBl9saW5rc5SMEmJsaXBtcS5fYmFja2dyb3VuZJSMClBlclByb2Nl"
    "c3OUk5SMCWZ1bmN0b29sc5SMB3BhcnRpYWyUk5SMDGJsaXBtcS5fbGlua5SMCGxpbmtfZm9ylJOUhZRSlChoKmgghZR9lE50lGKFlFKUdWKMBl"
    "9ncm91cJSMB3dvcmtlcnOUjAV0b3BpY5SMAXGUjAJpZJSMAzA6N5SMC19jYW5kaWRhdGVzlF2UdWIu"
)


class PicklesTest(unittest.TestCase):
    def test_a_handle_keeps_its_job_and_its_broker(self):
        current = pickle.dumps(Queue("q", Client("127.0.0.1:1", timeout=0)).job("0:7"))
        for handle in map(pickle.loads, (RELEASED, current)):
            found = handle.id, handle.duplicate, handle._client.timeout, str(transport_of(handle._client).current)
            self.assertEqual(found, ("0:7", None, 0, "127.0.0.1:1"))
