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
import { accessClient } from '../../src/cluster/access/granting.ts'
import { directoryErrorCode } from '../../src/cluster/access/realms.ts'
import { UserError } from '../../src/core/errors.ts'
import { known } from '../../src/core/observed.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { text } from './realm-add.text.ts'

export default defineWorker({
  payload: z.object({
    realm: z.string(),
    type: z.enum(['ad', 'ldap']),
    /** The realm's settings as Proxmox API parameters, such as `server1` and `bind_dn`. */
    params: z.record(z.string(), z.union([z.string(), z.number(), z.boolean()])),
    node: z.string(),
    /** Whether Proxmox should test the connection before adding the realm. Requires Proxmox VE 8.0 or later. */
    tries: z.boolean(),
  }),
  permissions: [{ path: '/access/realm', privileges: ['Realm.Allocate', 'Sys.Audit'], token: 'access' }],
  needsPerson: ({ params }) => params.bind_dn !== undefined,
  locks: () => ['access'],
  text,
  steps: ['secret', 'add', 'check'],
  async run({ payload, job, access, step, secret, translate, userError }) {
    const { realm, type, params, node, tries: testsConnection } = payload
    const client = accessClient(access, job.cluster)
    const server = String(params.server1 ?? '')
    const bindAccount = params.bind_dn

    /** Returns whether the realm exists. Throws if its name is taken by a realm with another type or server. */
    async function isAdded(): Promise<boolean> {
      const realms = await client.accessRealms()
      const existingRealm = realms.find((candidate) => candidate.realm === realm)
      if (!existingRealm) return false

      const options = await client.realmOptions(realm)
      const isSameRealm = existingRealm.type === type && options.server1 === server
      if (!isSameRealm) throw userError('realm-other', { realm, type: existingRealm.type })
      return true
    }

    // Don't store this check as a step. It must run again after a crash, because the realm may have been added by then,
    // in which case we no longer need the password.
    const needsPassword = bindAccount !== undefined && !(await isAdded())
    const label = translate('password', { bind: String(bindAccount), server })
    const password = needsPassword ? await secret('secret', { purpose: 'realm-password', label }) : undefined

    /** Creates the realm. If the connection test fails for a known reason, throws a user error that explains it. */
    async function addRealm(): Promise<void> {
      const request: Parameters<typeof client.createRealm>[0] = { realm, type, ...params }
      if (password) request.password = password.reveal()
      if (testsConnection) request['check-connection'] = true

      try {
        await client.createRealm(request, { prefer: node })
      } catch (error) {
        const message = error instanceof Error ? error.message : String(error)
        const code = testsConnection ? directoryErrorCode(message) : undefined
        if (code === undefined) throw error
        throw new UserError(code, { realm, server, bind: String(bindAccount ?? '-') }, { raw: message, cause: error })
      }
    }

    // Sends the request only if `isAdded` is false, so a job that resumes after a crash doesn't add the realm twice.
    await step.change('add', { call: 'POST /access/domains', id: realm, isDone: isAdded, send: addRealm })

    return step.run('check', async () => {
      const isListed = await isAdded()
      if (!isListed) throw new UserError('not-there-after', { what: realm })
      if (testsConnection) return { verified: known({ isListed }), values: { realm } }
      return { verified: known({ isListed }), values: { realm }, warnings: [translate('untried')] }
    })
  },
})
