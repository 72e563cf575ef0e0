// An OpenID provider on the loopback, which issues tokens for the audience "blipmq".
//
//   node provider.js PORT KEYS.json [--rotate]
//
// It keeps its signing keys in the file. With --rotate, it signs with a new key, and still publishes
// the old ones. The clients acme and globex get tokens for five seconds, and acme-batch for an hour.
// Each one's secret is "secret", and its claim `tenant` is the first word of its name.
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import Provider from 'oidc-provider';

const LIFETIME_SECONDS = { acme: 5, globex: 5, 'acme-batch': 3600 };

const [port, file, option] = process.argv.slice(2);
const keys = existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : [];
if (keys.length === 0 || option === '--rotate') {
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  keys.unshift({ ...privateKey.export({ format: 'jwk' }), kid: randomUUID() });
  writeFileSync(file, JSON.stringify(keys));
}

const provider = new Provider(`http://127.0.0.1:${port}`, {
  jwks: { keys },
  clients: Object.keys(LIFETIME_SECONDS).map(name => ({
    client_id: name,
    client_secret: 'secret',
    grant_types: ['client_credentials'],
    response_types: [],
  })),
  clientBasedCORS: () => true,
  extraTokenClaims: (_, token) => ({ tenant: token.clientId.split('-')[0] }),
  ttl: { ClientCredentials: (_, token) => LIFETIME_SECONDS[token.clientId] },
  features: {
    devInteractions: { enabled: false },
    clientCredentials: { enabled: true },
    resourceIndicators: {
      defaultResource: () => 'urn:blipmq',
      getResourceServerInfo: () => ({ audience: 'blipmq', scope: '', accessTokenFormat: 'jwt' }),
    },
  },
});
provider.listen(Number(port), '127.0.0.1', () => console.log(`signing with ${keys[0].kid}`));
