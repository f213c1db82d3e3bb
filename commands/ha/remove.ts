/**
 * The `ha remove` command, which removes guests from HA and from their affinity rules, without starting or stopping
 * them. workers/ha/ha-config.ts writes the changes.
 *
 * A rule that is left with too few guests is deleted too. For a node affinity rule, Quorum keeps its own copy (a
 * draft), so that the rule's list of nodes isn't lost.
 */
import { z } from 'zod'
import {
  disarmedState,
  type FoundHaGuest,
  findManaged,
  type HaSnapshot,
  readHa,
  refuseWithoutQuorum,
} from '../../src/cluster/guests/ha-state.ts'
import { type HaChange, toResourceSettings } from '../../src/cluster/ha/changes.ts'
import { planChanges, summarizeChanges } from '../../src/cluster/ha/config-plan.ts'
import { listTypedGuests, withoutRepeats } from '../../src/cluster/ha/further-guests.ts'
import { draftsAfter, listGroups } from '../../src/cluster/ha/groups.ts'
import { leaveRules } from '../../src/cluster/ha/rule-members.ts'
import { defineCommand, planJob } from '../../src/core/command.ts'
import { UserError } from '../../src/core/errors.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg } from '../../src/core/values/args.ts'
import haConfig, { awaitGuests, type HaConfigPayload } from '../../workers/ha/ha-config.ts'
import { examples, phrases, text } from './remove.text.ts'

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  subjects: { uses: ['ha'] },
  // Don't wait for a running `node reboot`. If its node doesn't come back, users need to take its guests out of HA.
  waitsForCommands: { allBut: ['node reboot'] },
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes],
  workers: [haConfig],
  args: z.object({ guest: arg.guest(), guests: arg.text().optional() }),
  positionals: ['guest'],
  text,
  phrases,
  examples,
  async plan({ args, proxmox, cluster, translate, strings, services, signal }) {
    const snapshot = await readHa(proxmox, signal)
    refuseWithoutQuorum(snapshot, cluster)
    const guests = findGuestsToRemove(snapshot, listTypedGuests(args), cluster)

    // Update the rules first, because Proxmox doesn't allow a rule to contain a guest that HA doesn't manage.
    const ruleChanges = leaveRules(
      snapshot.rules ?? [],
      guests.map(({ sid }) => sid),
    )
    const removals = guests.map(({ sid, resource }): HaChange => {
      const settings = toResourceSettings(resource, snapshot.rules !== undefined)
      return { what: 'resource', id: sid, was: settings, to: null }
    })
    const changes = [...ruleChanges, ...removals]

    const groups = listGroups(snapshot, await services.drafts.list(cluster))
    const savedDrafts = draftsAfter(groups, changes)

    const isDisarmed = disarmedState(snapshot) !== undefined
    // The job waits until HA no longer lists the guests (`gone`), unless HA is disarmed and so wouldn't release them.
    const payload: HaConfigPayload = { changes, savedDrafts, ...awaitGuests(isDisarmed ? [] : guests, 'gone') }

    const warnings = [translate(guests.length > 1 ? 'allStay' : 'stays')]
    const deletedRules = ruleChanges.filter(({ to }) => to === null).map(({ id }) => id)
    for (const rule of deletedRules) {
      const isKeptAsDraft = savedDrafts.some((draft) => draft.name === rule)
      warnings.push(translate(isKeptAsDraft ? 'emptied' : 'rule', { rule }))
    }
    if (isDisarmed) warnings.push(translate('disarmed'))

    const plan = planChanges(snapshot, changes, strings, warnings)
    if (guests.length > 1) plan.fields = summarizeChanges(snapshot, changes, strings)

    const title = guests.map((guest) => guest.title).join(', ')
    return planJob(haConfig.job(payload), {
      title: translate('title', { guest: title }),
      running: translate('running', { guest: title }),
      ...plan,
    })
  },
})

/**
 * Looks up the HA guests that the user typed, without duplicates.
 * @throws UserError for the first guest that can't be found or isn't under HA (`ha-not-under`)
 */
function findGuestsToRemove(snapshot: HaSnapshot, typedGuests: readonly string[], cluster: string): FoundHaGuest[] {
  const guests: FoundHaGuest[] = []
  const lookupErrors: UserError[] = []
  for (const typed of typedGuests) {
    try {
      guests.push(findManaged(snapshot, typed, cluster))
    } catch (error) {
      if (!(error instanceof UserError)) throw error
      // The usual text suggests adding the guest to HA, which is the opposite of what the user wants.
      const values = { ...error.values, textCode: 'ha-nothing-to-remove' }
      lookupErrors.push(error.code === 'ha-not-under' ? UserError.unchecked(error.code, values) : error)
    }
  }

  const [firstError] = lookupErrors
  if (!firstError) return withoutRepeats(guests)
  // If none of the guests is under HA, the command counts as already done in a pasted block of commands.
  const isNoneManaged = guests.length === 0 && lookupErrors.every(({ code }) => code === 'ha-not-under')
  throw isNoneManaged ? firstError.withAlreadyDone() : firstError
}
