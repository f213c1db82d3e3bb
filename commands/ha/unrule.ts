/**
 * The `ha unrule` command, which deletes an affinity rule or, before Proxmox VE 9, an HA group. Its guests stay in HA.
 *
 * A node affinity rule, which says where guests prefer to run, is handled exactly like `ha group delete`. The code here
 * only plans the deletion of rules that keep guests together or apart. workers/ha/ha-config.ts deletes both kinds. A
 * draft (a rule without guests, stored only in Quorum) is deleted immediately, without a job.
 */

import { z } from 'zod'
import { parseRuleName, refuseWithoutQuorum } from '../../src/cluster/guests/ha-state.ts'
import { type HaChange, ruleSettings } from '../../src/cluster/ha/changes.ts'
import { planChanges } from '../../src/cluster/ha/config-plan.ts'
import { HaGroups } from '../../src/cluster/ha/group-plans.ts'
import { findStoredName } from '../../src/cluster/ha/groups.ts'
import { defineCommand, planJob } from '../../src/core/command.ts'
import { UserError } from '../../src/core/errors.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg } from '../../src/core/values/args.ts'
import haConfig from '../../workers/ha/ha-config.ts'
import { examples, text } from './unrule.text.ts'

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  subjects: { changes: ['ha'] },
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes],
  workers: [haConfig],
  args: z.object({ rule: arg.text() }),
  positionals: ['rule'],
  text,
  examples,
  async plan(context) {
    const { args, cluster, strings, translate } = context
    const typedName = parseRuleName(args.rule)
    const haGroups = await HaGroups.read(context)
    const { snapshot, groups } = haGroups
    // The upgrade to Proxmox VE 9 turns the group `web` into the rule `ha-group-web`. Accept either name.
    const rule = findStoredName(snapshot, typedName)

    const group = groups.find(({ name }) => name === rule)
    if (group) return haGroups.planDelete(haConfig, group)

    // Before Proxmox VE 9 there are only groups. In a pasted block of commands, `withAlreadyDone` makes a group or rule
    // that is already gone count as deleted.
    if (!snapshot.rules) throw new UserError('ha-no-group', { group: rule }).withAlreadyDone()

    const affinityRule = snapshot.rules.find((candidate) => candidate.rule === rule)
    if (!affinityRule) throw new UserError('ha-no-rule', { rule }).withAlreadyDone()
    refuseWithoutQuorum(snapshot, cluster)

    const changes: HaChange[] = [{ what: 'rule', id: rule, was: ruleSettings(affinityRule), to: null }]
    return planJob(haConfig.job({ changes }), {
      title: translate('title', { rule }),
      running: translate('running', { rule }),
      ...planChanges(snapshot, changes, strings, [translate('stays')]),
    })
  },
})
