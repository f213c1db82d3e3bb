/**
 * The `vm set` command, which changes a guest's hardware, options, notes and pool.
 *
 * Proxmox applies some changes to a running guest immediately, and keeps others pending until its next start.
 * workers/guests/guest-config.ts makes the changes and reports which are which. We ask for a confirmation if the user
 * turns off deletion protection, or if `collectWarnings` finds a risk.
 */

import { z } from 'zod'
import { parseConfig } from '../../src/cluster/guests/config/parse.ts'
import { hasChange, planConfigChanges } from '../../src/cluster/guests/config-change.ts'
import { limitToKeys } from '../../src/cluster/guests/config-permissions.ts'
import { warnOfNamesakes } from '../../src/cluster/guests/create/namesakes.ts'
import type { GuestFacts } from '../../src/cluster/guests/guest.ts'
import { guestCommandDefaults, readUnlockedGuest, type WithStrings } from '../../src/cluster/guests/guest-command.ts'
import { countNoteLines } from '../../src/cluster/guests/settings/notes.ts'
import { type PoolMove, planPoolMove, poolPermissions } from '../../src/cluster/guests/settings/pool.ts'
import {
  checkSettingFormats,
  planSettingChanges,
  type Settings,
  settingArgs,
  settingKeys,
} from '../../src/cluster/guests/settings/settings.ts'
import { readFailoverRisk } from '../../src/cluster/ha/failover/config-risk.ts'
import { type CommonPlanContext, defineCommand, type Warning } from '../../src/core/command.ts'
import { UserError } from '../../src/core/errors.ts'
import { bestEffort } from '../../src/core/observed.ts'
import { narrowWorker, readPermissions } from '../../src/core/permissions.ts'
import { arg, MiB } from '../../src/core/values/args.ts'
import { parseSize, writeSize } from '../../src/core/values/size.ts'
import guestConfig from '../../workers/guests/guest-config.ts'
import { examples, phrases, text } from './set.text.ts'

/** Where to find each setting in the Proxmox web interface. Those that aren't listed are under "Options". */
type Pages = Partial<Record<keyof Settings, string>>

const vmPages: Pages = {
  cores: 'Hardware → Processors',
  cpu: 'Hardware → Processors',
  memory: 'Hardware → Memory',
  balloon: 'Hardware → Memory',
  user: 'Cloud-Init',
  key: 'Cloud-Init',
  notes: 'Summary',
}
const containerPages: Pages = { cores: 'Resources', memory: 'Resources', name: 'DNS → Hostname', notes: 'Summary' }

export default defineCommand({
  ...guestCommandDefaults,
  // `guest-config` can change any configuration key, but this command only needs the privileges for these settings.
  workers: [limitToKeys(guestConfig, settingKeys), narrowWorker(guestConfig, poolPermissions)],
  permissions: [...guestCommandDefaults.permissions, readPermissions.cluster],
  alsoNeeds: ['admin-for-some-plans'],
  args: z.object({ guest: arg.guest(), ...settingArgs, pool: arg.targetPool().optional() }),
  positionals: ['guest'],
  mainArguments: ['cores', 'memory', 'name', 'onboot'],
  text,
  phrases,
  examples,
  // Convert a relative request such as "2 more cores" to a total, which is what the arguments expect.
  toExactArguments(said, { guests: [guest] }) {
    const values = { ...said }
    for (const name of ['cores', 'memory']) {
      const [, sign, amount = ''] = /^([+-])(.*)/.exec(said[name] ?? '') ?? []
      if (sign === undefined) continue

      if (!guest) delete values[name]
      else if (name === 'cores') values.cores = String(guest.cpus + Number(said.cores))
      else values.memory = writeSize(guest.maxMemory + Number(`${sign}${parseSize(amount, 'M') ?? 0}`))
    }
    return { values }
  },
  checkValues: ({ args }) => checkSettingFormats(args),
  async plan(context) {
    const { args, translate, strings } = context
    const facts = await readUnlockedGuest(context, args.guest)

    const settingChanges = await planSettingChanges(context, facts, args)
    const changes = settingChanges.map(({ setting, ...change }) => ({ ...change, label: translate(setting) }))
    if (changes.length === 0 && args.pool === undefined) throw new UserError('nothing-to-change')
    const poolMove = args.pool === undefined ? undefined : await planPoolMove(context, facts.guest, args.pool)

    const pages = facts.guest.kind === 'qemu' ? vmPages : containerPages
    const places = settingChanges.map(({ setting, after }) => {
      const page = setting === 'tags' ? translate('tagsPlace') : (pages[setting] ?? 'Options')
      return `${page}: ${translate(setting)} ${after}`
    })

    if (poolMove) places.push(translate('poolPlace', { pool: poolMove.to ?? poolMove.from ?? '' }))

    const warnings = [...collectWarnings(context, facts), ...(await warnOfTooManyCores(context, facts))]
    const replacesNotes = changes.some((change) => change.key === 'description' && !hasChange(facts.config, change))
    if (replacesNotes && countNoteLines(facts.config.description) > 0) warnings.push(translate('losesNotes'))
    if (poolMove && (await leavesBackupJob(context, poolMove))) warnings.push(translate('leavesBackup'))

    const needsConfirmation = warnings.length > 0 || args.protection === false
    const plan = await planConfigChanges(context, facts, guestConfig, {
      values: { places: places.join('; ') },
      changes,
      poolMove,
      warnings,
      risk: needsConfirmation ? 'endangers' : undefined,
    })
    if (poolMove && plan.kind === 'job') plan.needs = 'admin'

    // When renaming, warn if another guest already has the new name.
    if (plan.kind !== 'job' || args.name === undefined) return plan

    const guests = facts.guests.filter(({ vmid }) => vmid !== facts.guest.vmid)
    return warnOfNamesakes(plan, { name: args.name, guests }, strings)
  },
})

/** Returns a warning if an HA VM would get more vCPUs than another node has threads. */
async function warnOfTooManyCores(
  context: CommonPlanContext<Settings>,
  facts: GuestFacts,
): Promise<readonly Warning[]> {
  const { cores } = context.args
  if (cores === undefined || facts.guest.kind === 'lxc') return []

  const changed = { cores: String(cores), sockets: facts.config.sockets ?? '1' }
  return (await readFailoverRisk(context, facts, changed)).warnings ?? []
}

/** Returns whether a backup job selects the guest's old pool, while none selects its new one. */
async function leavesBackupJob({ proxmox, signal }: CommonPlanContext, { from, to }: PoolMove): Promise<boolean> {
  if (from === undefined) return false

  const jobs = await bestEffort(proxmox.backupJobs({ signal }), '`health` also reports a guest without a backup job')
  const backedUpPools = (jobs ?? []).filter(({ enabled }) => enabled).flatMap(({ pool }) => pool ?? [])
  const isNewPoolBackedUp = to !== undefined && backedUpPools.includes(to)
  return backedUpPools.includes(from) && !isNewPoolBackedUp
}

function collectWarnings(
  { args, translate, strings }: WithStrings<'lessMemory', never, Settings>,
  { guest, config, state }: GuestFacts,
): string[] {
  const { memoryMiB, cloudInit } = parseConfig(config)
  const warnings: string[] = []

  const changesCloudInitData = [args.name, args.user, args.key].some((value) => value !== undefined)
  if (cloudInit !== undefined && changesCloudInitData) warnings.push(strings.guests.newHostKeys)

  const isRunningContainer = guest.kind === 'lxc' && state.status !== 'stopped'
  const losesMemory = args.memory !== undefined && args.memory < memoryMiB * MiB
  if (isRunningContainer && losesMemory) warnings.push(translate('lessMemory', {}))

  return warnings
}
