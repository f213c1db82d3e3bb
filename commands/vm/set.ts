/**
 * The `vm set` command, which changes a guest's hardware and options.
 *
 * Proxmox applies some changes to a running guest immediately, and keeps others pending until its next start.
 * workers/guests/guest-config.ts makes the changes and reports which are which. We ask for a confirmation if the user
 * turns off deletion protection, or if `collectWarnings` finds a risk.
 */

import { z } from 'zod'
import { parseConfig } from '../../src/cluster/guests/config/parse.ts'
import { planConfigChanges } from '../../src/cluster/guests/config-change.ts'
import { limitToKeys } from '../../src/cluster/guests/config-permissions.ts'
import { warnOfNamesakes } from '../../src/cluster/guests/create/namesakes.ts'
import type { GuestFacts } from '../../src/cluster/guests/guest.ts'
import { guestCommandDefaults, readUnlockedGuest, type WithStrings } from '../../src/cluster/guests/guest-command.ts'
import {
  checkSettingFormats,
  planSettingChanges,
  type Settings,
  settingArgs,
  settingKeys,
} from '../../src/cluster/guests/settings.ts'
import { readFailoverRisk } from '../../src/cluster/ha/failover/config-risk.ts'
import { type CommonPlanContext, defineCommand, type Warning } from '../../src/core/command.ts'
import { UserError } from '../../src/core/errors.ts'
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
}
const containerPages: Pages = { cores: 'Resources', memory: 'Resources', name: 'DNS → Hostname' }

export default defineCommand({
  ...guestCommandDefaults,
  // `guest-config` can change any configuration key, but this command only needs the privileges for these settings.
  workers: [limitToKeys(guestConfig, settingKeys)],
  args: z.object({ guest: arg.guest(), ...settingArgs }),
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
    if (changes.length === 0) throw new UserError('nothing-to-change')

    const pages = facts.guest.kind === 'qemu' ? vmPages : containerPages
    const places = settingChanges.map(({ setting, after }) => {
      const page = setting === 'tags' ? translate('tagsPlace') : (pages[setting] ?? 'Options')
      return `${page}: ${translate(setting)} ${after}`
    })

    const warnings = [...collectWarnings(context, facts), ...(await warnOfTooManyCores(context, facts))]
    const needsConfirmation = warnings.length > 0 || args.protection === false
    const plan = await planConfigChanges(context, facts, guestConfig, {
      values: { places: places.join('; ') },
      changes,
      warnings,
      risk: needsConfirmation ? 'endangers' : undefined,
    })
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
