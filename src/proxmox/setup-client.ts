/**
 * The client that `quorum setup` uses to create Quorum's own roles, users and API tokens in Proxmox. It connects to a
 * single node with the given credentials, and only exists for the duration of a callback.
 */
import { proxmoxApi } from 'proxmox-api'
import { z } from 'zod'
import { Secret } from '../core/secret.ts'
import { steadyNow } from '../core/time.ts'
import { accessReads } from './calls/access.ts'
import { type Api, type Client, parseWritten, send } from './calls/api.ts'
import { clusterReads } from './calls/cluster.ts'
import type { Auth } from './http/credentials.ts'
import { Endpoints } from './http/endpoints.ts'
import { Engine } from './http/engine.ts'
import type { TrustedNode } from './http/login.ts'
import type { Params } from './http/params.ts'
import { waitLimitsMs } from './http/time-limits.ts'
import type { Proxmox } from './port.ts'
import { parseReply } from './replies/parse.ts'

export interface ApiToken {
  id: string
  secret: Secret
}

/** The calls for `quorum setup`. The other clients lack these writes, so no job can create a role, user or token. */
export interface SetupClient extends Pick<Proxmox, 'version' | 'permissions' | 'accessList' | 'accessRoles' | 'users'> {
  /** Returns the PEM certificate of the CA that signs the cluster's built-in certificates. */
  clusterAuthority(): Promise<string>
  createRole(role: string, privileges: readonly string[]): Promise<void>
  setRolePrivileges(role: string, privileges: readonly string[]): Promise<void>
  deleteRole(role: string): Promise<void>
  createUser(user: string, comment: string): Promise<void>
  deleteUser(user: string): Promise<void>
  /** With `privsep`, the token needs permissions of its own instead of getting all of its user's. */
  createToken(user: string, name: string, params: { privsep: boolean }): Promise<ApiToken>
  deleteToken(user: string, name: string): Promise<void>
  updateAccess(params: Params): Promise<void>
}

const NewTokenReply = z
  .object({ 'full-tokenid': z.string(), value: z.string() })
  .transform((token): ApiToken => ({ id: token['full-tokenid'], secret: new Secret(token.value) }))

const AuthorityReply = z
  .array(z.object({ filename: z.string().optional(), pem: z.string().optional() }))
  .transform((files) => files.find(({ filename }) => filename === 'pve-root-ca.pem')?.pem)
  .pipe(z.string())

/** Calls `use` with a new setup client, and closes its connections afterwards. */
export async function withSetupClient<T>(
  { endpoint, tls }: TrustedNode,
  auth: Auth,
  use: (client: SetupClient) => Promise<T>,
): Promise<T> {
  const endpoints = new Endpoints([endpoint], steadyNow)
  const engine = new Engine({
    cluster: endpoint,
    endpoints,
    auth,
    tls,
    now: steadyNow,
    readTimeoutMs: waitLimitsMs.long,
    writeTimeoutMs: 30_000,
    connectTimeoutMs: 5000,
  })
  const client: Client = {
    pace: endpoints.pace,
    api: () => proxmoxApi(engine.with()) as unknown as Api,
    openSocket: (endpoint, pathWithQuery) => engine.openSocket(endpoint, pathWithQuery),
    read: async (schema, call) => parseReply(schema, await call),
  }
  try {
    return await use(buildSetupCalls(client))
  } finally {
    await engine.close()
  }
}

function buildSetupCalls(client: Client): SetupClient {
  const { api, read } = client
  return {
    ...accessReads(client),
    version: clusterReads(client).version,
    // In an API path, the node name `localhost` means the node that receives the request.
    clusterAuthority: () => read(AuthorityReply, api().nodes.$('localhost').certificates.info.$get()),
    createRole: (roleid, privileges) => send(api().access.roles.$post({ roleid, privs: privileges.join(',') })),
    setRolePrivileges: (role, privileges) =>
      send(
        api()
          .access.roles.$(role)
          .$put({ privs: privileges.join(',') }),
      ),
    deleteRole: (role) => send(api().access.roles.$(role).$delete()),
    createUser: (userid, comment) => send(api().access.users.$post({ userid, comment })),
    deleteUser: (user) => send(api().access.users.$(user).$delete()),
    createToken: (user, name, params) =>
      parseWritten(NewTokenReply, api().access.users.$(user).token.$(name).$post(params)),
    deleteToken: (user, name) => send(api().access.users.$(user).token.$(name).$delete()),
    updateAccess: (params) => send(api().access.acl.$put(params)),
  }
}
