/**
 * The worker for `access realm add`. It adds a realm, which is an LDAP or Active Directory server that Proxmox checks
 * logins against.
 *
 * Proxmox may need an account (`bind_dn`) to search the directory. The user enters its password outside the chat, and
 * we only send it to Proxmox.
 *
 * After a crash, the job assumes that a realm with the same name, type and server is the one it created. If there is no
 * such realm yet, the user has to enter the password again.
 */
import { z } from 'zod'
import { type AccessClient, accessClient } from '../../src/cluster/access/granting.ts'
import { directoryErrorCode } from '../../src/cluster/access/realms.ts'
import { UserError } from '../../src/core/errors.ts'
import type { Secret } from '../../src/core/secret.ts'
import { defineWorker, type OutcomeWith, type RunContext } from '../../src/core/worker.ts'
import { text } from './realm-add.text.ts'

const RealmPayload = z.object({
  realm: z.string(),
  type: z.enum(['ad', 'ldap']),
  /** The realm's settings as Proxmox API parameters, such as `server1` and `bind_dn`. */
  params: z.record(z.string(), z.union([z.string(), z.number(), z.boolean()])),
  node: z.string(),
  /** Whether Proxmox should test the connection before adding the realm. Requires Proxmox VE 8.0 or later. */
  tries: z.boolean(),
})

type Context = RunContext<z.output<typeof RealmPayload>, typeof text.en>

export default defineWorker({
  payload: RealmPayload,
  permissions: [{ path: '/access/realm', privileges: ['Realm.Allocate', 'Sys.Audit'], token: 'access' }],
  needsPerson: ({ params }) => params.bind_dn !== undefined,
  locks: () => ['access'],
  text,
  steps: ['secret', 'add', 'check'],
  async run(context) {
    const { payload, job, access, step } = context
    const client = accessClient(access, job.cluster)

    // Don't store this check as a step. It must run again after a crash, because the realm may have been added by then,
    // in which case we no longer need the password.
    const needsPassword = payload.params.bind_dn !== undefined && !(await isAdded(context, client))
    const password = needsPassword ? await askForPassword(context) : undefined

    // Sends the request only if `isAdded` is false, so a job that resumes after a crash doesn't add the realm twice.
    await step.change('add', {
      call: 'POST /access/domains',
      id: payload.realm,
      isDone: () => isAdded(context, client),
      send: () => addRealm(context, client, password),
    })
    return step.verify('check', () => checkRealm(context, client))
  },
})

const getServer = ({ params }: Context['payload']): string => String(params.server1 ?? '')

/** Returns whether the realm exists. Throws if its name is taken by a realm with another type or server. */
async function isAdded({ payload, userError }: Context, client: AccessClient): Promise<boolean> {
  const { realm, type } = payload

  const realms = await client.accessRealms()
  const existingRealm = realms.find((candidate) => candidate.realm === realm)
  if (!existingRealm) return false

  const options = await client.realmOptions(realm)
  const isSameRealm = existingRealm.type === type && options.server1 === getServer(payload)
  if (!isSameRealm) throw userError('realm-other', { realm, type: existingRealm.type })
  return true
}

function askForPassword({ payload, step, translate }: Context): Promise<Secret> {
  const label = translate('password', { bind: String(payload.params.bind_dn), server: getServer(payload) })
  return step.askForSecret('secret', { purpose: 'realm-password', label })
}

/** Creates the realm. If the connection test fails for a known reason, throws a user error that explains it. */
async function addRealm({ payload }: Context, client: AccessClient, password: Secret | undefined): Promise<void> {
  const { realm, type, params, node, tries: testsConnection } = payload

  const request: Parameters<typeof client.createRealm>[0] = { realm, type, ...params }
  if (password) request.password = password.reveal()
  if (testsConnection) request['check-connection'] = true

  try {
    await client.createRealm(request, { prefer: node })
  } catch (error) {
    const message = error instanceof Error ? error.message : String(error)
    const code = testsConnection ? directoryErrorCode(message) : undefined
    if (code === undefined) throw error

    const values = { realm, server: getServer(payload), bind: String(params.bind_dn ?? '-') }
    throw new UserError(code, values, { raw: message, cause: error })
  }
}

/** Throws unless the realm exists, and warns if Proxmox couldn't test its connection. */
async function checkRealm(context: Context, client: AccessClient): Promise<OutcomeWith<'realm'>> {
  const { realm, tries: testsConnection } = context.payload
  if (!(await isAdded(context, client))) throw new UserError('not-there-after', { what: realm })

  if (testsConnection) return { values: { realm } }
  return { values: { realm }, warnings: [context.translate('untried')] }
}
