/**
 * The `blueprint export` command, which writes the cluster's current setup as a blueprint, a YAML file that
 * `blueprint plan` and `blueprint apply` can read. It also lists whatever a blueprint can't describe, such as
 * containers.
 */
import { z } from 'zod'
import { exportedAs } from '../../src/core/cards/export.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import type { Message } from '../../src/core/message.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { readApplyFacts } from '../../src/features/blueprints/cluster-facts.ts'
import { exportBlueprint, omittedKinds } from '../../src/features/blueprints/export.ts'
import { examples, phrases, text } from './export.text.ts'

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  args: z.object({}),
  text,
  phrases,
  examples,
  async plan({ proxmox, cluster, translate, services, signal }) {
    const facts = await readApplyFacts({ proxmox, volumes: services.volumes(cluster) }, undefined, signal)
    const { blueprint, omitted } = exportBlueprint(facts)

    const yamlLines = services.blueprints.write(blueprint).trimEnd().split('\n')
    const card: Omit<Message, 'state'> = {
      title: translate('title', { name: blueprint.cluster?.name ?? cluster }),
      text: translate('text'),
      ...exportedAs('blueprint.yaml', yamlLines),
    }

    const omittedLines = omittedKinds
      .filter((kind) => omitted[kind].length > 0)
      .map((kind) => translate(kind, { names: omitted[kind].join(', ') }))
    if (omittedLines.length > 0) card.fields = [{ name: translate('omitted'), value: omittedLines.join('\n') }]

    return answer(card)
  },
})
