/**
 * The identity provider of the company test: `identity-provider.ts PORT ISSUER PLUMBLINE_URL`, with the secret in CLIENT_SECRET.
 * Any login and password sign in, as a member of the group `ops`.
 */
const [port, issuer, plumbline] = process.argv.slice(2);
const { default: Provider } = await import(process.env.PLUMBLINE_TEST_OIDC_PROVIDER as string);

const provider = new Provider(issuer, {
  clients: [
    {
      client_id: "plumbline",
      client_secret: process.env.CLIENT_SECRET,
      redirect_uris: [`${plumbline}/api/v1/auth/oidc/callback`],
    },
  ],
  claims: { email: ["email", "email_verified"], groups: ["groups"], profile: ["name"] },
  findAccount: (_: unknown, sub: string) => ({
    accountId: sub,
    claims: () => ({ sub, name: sub, email: `${sub}@example.com`, email_verified: true, groups: ["ops"] }),
  }),
});
// TLS ends in front of it.
provider.proxy = true;
provider.listen(Number(port), "127.0.0.1");

export {};
