import { z } from 'zod'
import { refuseWithoutQuorum, ruleName } from '../../src/cluster/guests/ha-state.ts'
import { type HaChange, ruleSettings } from '../../src/cluster/ha/changes.ts'
import { planChanges } from '../../src/cluster/ha/config-plan.ts'
import { planDeletingGroup, readGroupFacts } from '../../src/cluster/ha/group-plans.ts'
import { defineCommand, run } from '../../src/core/command.ts'
import { Refused } from '../../src/core/errors.ts'
import { reads } from '../../src/core/needs.ts'
import { arg } from '../../src/core/values/args.ts'
import haConfig from '../../workers/ha/ha-config.ts'

/** Deletes an affinity rule, an HA group (before Proxmox VE 9) or a draft. Its guests stay in HA. */
export default defineCommand({
  aliases: { es: ['quitar-regla'] },
  role: 'operator',
  risk: 'changes',
  needs: [reads.cluster, reads.guests, reads.nodes],
  args: z.object({ rule: arg.text() }),
  positionals: ['rule'],
  text: {
    en: {
      summary: 'Delete an affinity rule of HA',
      args: { rule: 'Name of the rule: see ha rules' },
      words: {
        title: 'Delete affinity rule {rule}',
        running: 'Deleting affinity rule {rule}',
        stays: 'Its guests stay in HA. From now on HA may run them on any node.',
      },
    },
    es: {
      summary: 'Eliminar una regla de afinidad de HA',
      args: { rule: 'Nombre de la regla: mira ha rules' },
      words: {
        title: 'Eliminar la regla de afinidad {rule}',
        running: 'Eliminando la regla de afinidad {rule}',
        stays: 'Sus guests siguen en HA. Desde ahora HA puede ejecutarlos en cualquier nodo.',
      },
    },
  },
  examples: [
    { say: 'ha unrule ha-rule', plans: 'ha-config' },
    { say: 'ha unrule nothing', refuses: 'ha-no-rule' },
  ],
  async plan(context) {
    const { args, cluster, say } = context
    const rule = ruleName(args.rule)
    const facts = await readGroupFacts(context)
    const { site, groups, words } = facts

    const group = groups.find(({ name }) => name === rule)
    if (group) return planDeletingGroup(haConfig, facts, group)

    const affinityRule = site.rules?.find((candidate) => candidate.rule === rule)
    if (!affinityRule) throw new Refused('ha-no-rule', { rule })
    refuseWithoutQuorum(site, cluster)

    const changes: HaChange[] = [{ what: 'rule', id: rule, was: ruleSettings(affinityRule), to: null }]
    return run(haConfig.job({ changes }), {
      title: say('title', { rule }),
      running: say('running', { rule }),
      ...planChanges(site, changes, words, [say('stays')]),
    })
  },
})
