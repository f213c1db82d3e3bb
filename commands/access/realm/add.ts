/**
 * The `access realm add` command, which adds an Active Directory or LDAP server as a realm, so that its accounts can
 * log in to Proxmox.
 *
 * Proxmox reads the directory using the `bind` account. That account's password isn't an argument, so it never appears
 * in the chat. Instead, workers/access/realm-add.ts waits for the user to enter it elsewhere. On Proxmox VE 8 and
 * later, the job also has Proxmox test the connection before saving the realm.
 */
import { z } from 'zod'
import { tokenWarnings } from '../../../src/cluster/access/describe.ts'
import { defineCommand, planJob } from '../../../src/core/command.ts'
import { pickClockNode } from '../../../src/core/evidence/node-liveness.ts'
import { bestEffort } from '../../../src/core/observed.ts'
import { readPermissions } from '../../../src/core/permissions.ts'
import { shellOptions } from '../../../src/core/shell.ts'
import { arg } from '../../../src/core/values/args.ts'
import { omitUndefined } from '../../../src/proxmox/replies/parse.ts'
import realmAdd from '../../../workers/access/realm-add.ts'
import { examples, phrases, text } from './add.text.ts'

const builtInRealms = ['pam', 'pve']

/** The names of the matching dialogs in Proxmox's web interface, for the instructions that `--explain` shows. */
const dialogs = { ad: 'Active Directory Server', ldap: 'LDAP Server' }

export default defineCommand({
  role: 'admin',
  risk: 'endangers',
  alsoNeeds: ['access-approval'],
  subjects: { changes: ['realm:{realm}'] },
  permissions: [readPermissions.nodes, { path: '/access', privileges: ['Sys.Audit'] }],
  workers: [realmAdd],
  args: z.object({
    realm: arg.text({ longest: 32 }),
    type: arg.choice(['ad', 'ldap']),
    server: arg.text({ longest: 256 }),
    server2: arg.text({ longest: 256 }).optional(),
    domain: arg.text({ longest: 256 }).optional(),
    base: arg.text({ longest: 256 }).optional(),
    attribute: arg.text({ longest: 256 }).optional(),
    bind: arg.text({ longest: 256 }).optional(),
    mode: arg.choice(['ldaps', 'ldap+starttls', 'ldap']).default('ldaps'),
    port: arg.integer({ min: 1, max: 65_535 }).optional(),
    verify: arg.boolean().default(true),
    filter: arg.text().optional(),
    default: arg.boolean().optional(),
    comment: arg.text().optional(),
  }),
  positionals: ['realm'],
  dependentArguments({ type }) {
    if (type === 'ad') return { required: ['domain'], hidden: ['attribute'] }
    if (type === 'ldap') return { required: ['base', 'attribute'], hidden: ['domain'] }
    return { required: [], hidden: [] }
  },
  text,
  phrases,
  examples,
  async plan({ args, proxmox, cluster, translate, services, caller, signal, userError }) {
    const { realm, type, server } = args
    const isValidName = /^[a-z][\w.-]{1,31}$/i.test(realm) && !builtInRealms.includes(realm)
    if (!isValidName) throw userError('realm-name', { given: realm })

    const [realms, quorumTokens, { nodes }, version] = await Promise.all([
      proxmox.accessRealms({ signal }),
      services.ownTokens(cluster),
      proxmox.resources({ signal }),
      proxmox.version({ signal }),
    ])
    const isEncrypted = args.mode !== 'ldap'
    const needsPassword = args.bind !== undefined
    const canTestConnection = version.major >= 8
    const params = omitUndefined({
      server1: server,
      server2: args.server2,
      domain: args.domain,
      base_dn: args.base,
      user_attr: args.attribute,
      bind_dn: args.bind,
      mode: args.mode,
      port: args.port,
      verify: isEncrypted ? args.verify : undefined,
      filter: args.filter,
      default: args.default,
      comment: args.comment,
    })

    const existingRealm = realms.find((candidate) => candidate.realm === realm)
    // The name is taken, so fail. If the realm already has the requested settings, flag the error with
    // `withAlreadyDone`, so that a pasted block of commands treats this one as done.
    if (existingRealm) {
      const takenError = userError('realm-taken', { realm, type: existingRealm.type })
      const stored = await bestEffort(proxmox.realmOptions(realm, { signal }), 'the refusal stands without them')
      const isSameRealm = stored !== undefined && existingRealm.type === type && hasSettings(stored, params)
      throw isSameRealm ? takenError.withAlreadyDone() : takenError
    }

    const paramFields = Object.entries(params).map(([name, value]) => ({ name, value: String(value) }))
    const fields = [...paramFields]
    if (needsPassword) fields.push({ name: translate('password'), value: translate('secret') })

    const warnings: string[] = []
    if (!isEncrypted) warnings.push(translate('open'))
    else if (!args.verify) warnings.push(translate('unverified'))
    if (!needsPassword) warnings.push(translate('anonymous'))
    warnings.push(translate('rightless'))
    if (!canTestConnection) warnings.push(translate('untried'))
    warnings.push(...tokenWarnings(quorumTokens.access, caller.language))

    let shellCommand = `pveum realm add ${realm} --type ${type} ${shellOptions(params)}`
    if (needsPassword) shellCommand += ' --password …'

    const clicks = [
      `Datacenter → Permissions → Realms → Add → ${dialogs[type]}`,
      translate('clickFill', { fields: paramFields.map(({ name, value }) => `${name} ${value}`).join(', ') }),
    ]

    const node = pickClockNode({ nodes })
    return planJob(realmAdd.job({ realm, type, params, node, tries: canTestConnection }), {
      title: translate('title', { realm, type, server }),
      node,
      fields,
      warnings,
      explain: { shell: [shellCommand], clicks },
    })
  },
})

/**
 * Returns whether a realm has all of these settings. Proxmox stores `true` as `1`, and `false` as `0` or not at all.
 */
const hasSettings = (stored: Readonly<Record<string, string>>, settings: object): boolean =>
  Object.entries(settings).every(([key, value]) =>
    typeof value === 'boolean' ? (stored[key] === '1') === value : stored[key] === String(value),
  )
