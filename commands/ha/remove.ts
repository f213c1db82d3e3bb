/**
 * Removes a guest from HA and from its affinity rules. Its power state does not change.
 *
 * If that leaves a rule of high availability (HA) with too few guests, the rule is deleted too. Quorum keeps an emptied
 * node affinity rule as a draft, so that its list of nodes is not lost. workers/ha/ha-config.ts writes the changes.
 */
import { z } from 'zod'
import { disarmedState, findManaged, readHa, refuseWithoutQuorum } from '../../src/cluster/guests/ha-state.ts'
import { type HaChange, toResourceSettings } from '../../src/cluster/ha/changes.ts'
import { planChanges } from '../../src/cluster/ha/config-plan.ts'
import { draftsAfter, listGroups } from '../../src/cluster/ha/groups.ts'
import { leaveRules } from '../../src/cluster/ha/rule-members.ts'
import { defineCommand, planJob } from '../../src/core/command.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg } from '../../src/core/values/args.ts'
import haConfig, { type HaConfigPayload } from '../../workers/ha/ha-config.ts'

export default defineCommand({
  aliases: { es: ['quitar'] },
  role: 'operator',
  risk: 'changes',
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes],
  args: z.object({ guest: arg.guest() }),
  positionals: ['guest'],
  text: {
    en: {
      summary: 'Remove a VM or container from HA',
      args: { guest: 'Name or VMID' },
      strings: {
        title: 'Remove {guest} from HA',
        running: 'Removing {guest} from HA',
        stays: 'If its node fails, it stays down.',
        rule: 'Affinity rule {rule} is deleted too: it would have too few guests left.',
        emptied: 'Proxmox deletes the rule {rule} with its last guest. Quorum keeps it as an empty group.',
        disarmed: 'HA is disarmed and does not release it until: ha arm',
      },
    },
    es: {
      summary: 'Quitar una VM o un contenedor de HA',
      args: { guest: 'Nombre o VMID' },
      strings: {
        title: 'Quitar {guest} de HA',
        running: 'Quitando {guest} de HA',
        stays: 'Si falla su nodo, deja de funcionar.',
        rule: 'También se elimina la regla de afinidad {rule}: le quedarían muy pocos guests.',
        emptied: 'Proxmox elimina la regla {rule} con su último guest. Quorum la conserva como grupo vacío.',
        disarmed: 'HA está desarmada y no deja de administrar este guest hasta: ha arm',
      },
    },
  },
  phrases: {
    en: [
      'remove {guest} from ha',
      'take {guest} out of ha',
      '(disable|turn off|stop) ha for {guest}',
      'unprotect {guest}',
      'stop protecting {guest}',
      '(take|get) {guest} (off|out of) ha',
      "{guest} doesn't need (ha|failover)",
      '(remove|disable|turn off) (failover|protection) for {guest}',
      'remove a vm from ha',
    ],
    es: ['(quitar|sacar) {guest} de ha'],
    fillers: { en: 'management, manage, resource, both, {group}', es: 'del todo' },
  },
  examples: [
    { input: 'ha remove ha1', plans: 'ha-config' },
    { input: 'ha remove web1', refuses: 'ha-not-under' },
  ],
  async plan({ args, proxmox, cluster, translate, services, caller, signal }) {
    const strings = services.strings[caller.language]
    const snapshot = await readHa(proxmox, signal)
    refuseWithoutQuorum(snapshot, cluster)
    const { sid, name, title, resource } = findManaged(snapshot, args.guest, cluster)

    // The rules change first, because Proxmox accepts no rule with a guest that HA does not manage.
    const ruleChanges = leaveRules(snapshot.rules ?? [], sid)
    const settings = toResourceSettings(resource, snapshot.rules !== undefined)
    const changes: HaChange[] = [...ruleChanges, { what: 'resource', id: sid, was: settings, to: null }]

    const groups = listGroups(snapshot, await services.drafts.list(cluster))
    const savedDrafts = draftsAfter(groups, changes)

    const isDisarmed = disarmedState(snapshot) !== undefined
    const payload: HaConfigPayload = { changes, savedDrafts }
    if (!isDisarmed) payload.awaits = { sid, name, state: 'gone' }

    const warnings = [translate('stays')]
    const deletedRules = ruleChanges.filter(({ to }) => to === null).map(({ id }) => id)
    for (const rule of deletedRules) {
      const isKeptAsDraft = savedDrafts.some((draft) => draft.name === rule)
      warnings.push(translate(isKeptAsDraft ? 'emptied' : 'rule', { rule }))
    }
    if (isDisarmed) warnings.push(translate('disarmed'))

    return planJob(haConfig.job(payload), {
      title: translate('title', { guest: title }),
      running: translate('running', { guest: title }),
      ...planChanges(snapshot, changes, strings, warnings),
    })
  },
})
