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

export default defineCommand({
  aliases: { es: ['exportar'] },
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  args: z.object({}),
  text: {
    en: {
      summary: 'Export this cluster as a blueprint',
      act: 'Export a blueprint',
      args: {},
      strings: {
        title: 'Cluster {name} as a blueprint',
        text: 'Save it in your blueprints folder. `blueprint plan` then shows later differences.',
        omitted: 'Not included',
        link: 'corosync links: {names}',
        container: 'containers: {names}',
        template: 'templates: {names}',
        storage: 'storages: {names}',
        unread: 'VMs whose node does not answer: {names}',
        disks: 'VMs without a disk or with several: {names}',
        ha: 'HA resource affinity rules: {names}',
        nodeRule: 'HA node affinity rules that avoid nodes, are disabled or have unknown settings: {names}',
        strict: 'the setting strict of these HA rules, so the blueprint allows their guests on any node: {names}',
        restricted:
          'the setting restricted of these HA groups, so the blueprint allows their guests on any node: {names}',
        failback: 'the disabled failback of these guests: {names}',
        nofailback: 'the setting nofailback of these HA groups: {names}',
      },
    },
    es: {
      summary: 'Exportar este clúster como plano',
      act: 'Exportar un plano',
      args: {},
      strings: {
        title: 'El clúster {name} como plano',
        text: 'Guárdalo en tu carpeta de planos. `blueprint plan` muestra después las diferencias.',
        omitted: 'No incluido',
        link: 'enlaces de corosync: {names}',
        container: 'contenedores: {names}',
        template: 'plantillas: {names}',
        storage: 'almacenamientos: {names}',
        unread: 'VM cuyo nodo no responde: {names}',
        disks: 'VM sin disco o con varios: {names}',
        ha: 'reglas de afinidad de recursos de HA: {names}',
        nodeRule:
          'reglas de afinidad de nodos de HA que evitan nodos, están desactivadas o tienen ajustes desconocidos: {names}',
        strict:
          'el ajuste strict de estas reglas de HA, así que el plano permite sus guests en cualquier nodo: {names}',
        restricted:
          'el ajuste restricted de estos grupos de HA, así que el plano permite sus guests en cualquier nodo: {names}',
        failback: 'el failback desactivado de estos guests: {names}',
        nofailback: 'el ajuste nofailback de estos grupos de HA: {names}',
      },
    },
  },
  phrases: {
    en: ['export (|the cluster) (|config) as yaml', 'export the cluster'],
    es: ['exportar el clúster'],
  },
  examples: [{ input: 'blueprint export', answers: true }],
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
