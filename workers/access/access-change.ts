/**
 * The worker for `access grant` and `access revoke`. It changes one entry of Proxmox's access control list (ACL), then
 * shows the roles that apply as a result.
 *
 * An entry gives roles to a user, group or API token on a path, such as `/vms/100`. Quorum's own tokens are in the same
 * list, so a change that affects them only runs if the requester has explicitly confirmed it.
 *
 * After a crash, the job reads the ACL again and only sends the request if the change is still missing.
 */
import { z } from 'zod'
import { describeRoles } from '../../src/cluster/access/describe.ts'
import {
  type AccessClient,
  accessClient,
  affectsQuorumItself,
  isApplied,
  privilegesOf,
  rolesOn,
} from '../../src/cluster/access/granting.ts'
import { UserError } from '../../src/core/errors.ts'
import { defineWorker, type OutcomeWith, type RunContext } from '../../src/core/worker.ts'
import { text } from './access-change.text.ts'

const AccessPayload = z.object({
  type: z.enum(['user', 'group', 'token']),
  who: z.string(),
  path: z.string(),
  roles: z.array(z.string()).min(1),
  /** Whether the roles also apply to the paths below `path`. */
  propagate: z.boolean(),
  /** Whether to revoke the roles instead of granting them. */
  remove: z.boolean(),
  /** Whether the requester has confirmed that the change may affect Quorum's own permissions. */
  ours: z.boolean(),
})

type Context = RunContext<z.output<typeof AccessPayload>, typeof text.en>

export default defineWorker({
  payload: AccessPayload,
  permissions: [{ path: '/', privileges: ['Permissions.Modify', 'Sys.Audit'], token: 'access' }],
  // All jobs that take this lock run one at a time.
  locks: () => ['access'],
  text,
  steps: ['look', 'change', 'check'],
  async run(context) {
    const { payload, job, access, step } = context
    const { type, who, path, roles, propagate, remove } = payload
    const client = accessClient(access, job.cluster)

    await step.run('look', () => refuseUnconfirmedOwnChange(context, client))

    // The API parameter is named after the type: `users`, `groups` or `tokens`.
    const entry = { path, [`${type}s`]: who, roles: roles.join(',') }
    await step.change('change', {
      call: 'PUT /access/acl',
      id: `${path} ${who}`,
      isDone: async () => isApplied(await client.accessList(), payload),
      send: () => client.updateAccess(remove ? { ...entry, delete: true } : { ...entry, propagate }),
    })

    return step.verify('check', () => checkRoles(context, client))
  },
})

/** Throws `access-ours` if the change affects Quorum's own tokens and the requester hasn't confirmed that. */
async function refuseUnconfirmedOwnChange({ payload, job, access }: Context, client: AccessClient): Promise<void> {
  const { who, path, roles, remove } = payload

  const ownTokens = access.own(job.cluster)
  const concernsQuorum = affectsQuorumItself(payload, ownTokens, await client.accessGroups())
  // Repeat the command's check, because the command only knew the tokens that workers had reported, while we know
  // all of them here. `line` is the command to suggest in the error.
  const line = `access ${remove ? 'revoke' : 'grant'} ${who} path:${path} role:${roles[0]}`
  if (concernsQuorum && !payload.ours) throw new UserError('access-ours', { who, own: ownTokens.join(', '), line })
}

/** Throws unless the ACL shows the change, and reports the roles and privileges that now apply. */
async function checkRoles(context: Context, client: AccessClient): Promise<OutcomeWith<'who' | 'path' | 'roles'>> {
  const { payload, job, translate } = context
  const { who, path, roles } = payload

  const [acl, groups, allRoles] = await Promise.all([client.accessList(), client.accessGroups(), client.accessRoles()])
  if (!isApplied(acl, payload)) {
    throw new UserError('not-there-after', { what: `${who} ${path}: ${roles.join(', ')}` })
  }

  const heldRoles = rolesOn({ acl, groups }, payload, path)
  const privileges = [...privilegesOf(heldRoles, allRoles)].sort().join(', ')
  return {
    values: { who, path, roles: describeRoles(heldRoles, job.language, path) },
    fields: privileges === '' ? [] : [{ name: translate('privileges'), value: privileges }],
  }
}
