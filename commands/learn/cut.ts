/**
 * The `learn cut` command, which injects a hardware fault into the student's own simulated cluster, so that they can
 * watch how Proxmox reacts. It changes the simulator directly, because no Proxmox API can pull a cable. `learn restore`
 * undoes it.
 */
import { z } from 'zod'
import { defineCommand } from '../../src/core/command.ts'
import { findAnyNode } from '../../src/core/guests/find.ts'
import { commandButton } from '../../src/core/message.ts'
import { arg } from '../../src/core/values/args.ts'
import { practiceCluster } from '../../src/features/course/classroom/student.ts'
import { changeLab } from '../../src/features/course/plans.ts'
import { requireStudent } from '../../src/features/course/progress.ts'

export default defineCommand({
  aliases: { es: ['cortar', 'desenchufar'] },
  // Needs no role or confirmation, because the fault is only simulated.
  role: 'anyone',
  risk: 'reads',
  cluster: false,
  args: z.object({ node: arg.node(), what: arg.choice(['power', 'network', 'disk']).prefault('power') }),
  positionals: ['node', 'what'],
  text: {
    en: {
      summary: 'Cut the power or the network of a node in your simulated cluster, or pull a disk',
      act: 'Make [a node] fail',
      args: { node: 'Node', what: 'What it loses' },
      strings: {
        'will-power': 'Cut the power of {node}',
        'will-network': 'Cut the network of {node}',
        'will-disk': 'Pull a data disk out of {node}',
        power: '{node} has no power',
        network: '{node} has no network',
        disk: 'One data disk of {node} is pulled out',
        watch:
          'The cluster needs a few seconds to notice. Watch it with `/pve status`, and undo it with `/pve learn restore {node}`.',
        restore: 'Restore {node}',
      },
    },
    es: {
      summary: 'Cortar la energía o la red de un nodo de tu clúster simulado, o sacarle un disco',
      act: 'Hacer fallar [un nodo]',
      args: { node: 'Nodo', what: 'Qué pierde: power (energía), network (red) o disk (un disco)' },
      strings: {
        'will-power': 'Cortar la energía de {node}',
        'will-network': 'Cortar la red de {node}',
        'will-disk': 'Sacar un disco de datos de {node}',
        power: '{node} está sin energía',
        network: '{node} está sin red',
        disk: 'Un disco de datos de {node} está fuera',
        watch:
          'El clúster tarda unos segundos en notarlo. Obsérvalo con `/pve estado` y deshazlo con `/pve aprender reconectar {node}`.',
        restore: 'Reconectar {node}',
      },
    },
  },
  phrases: {
    en: ['cut {node} in the lesson'],
    es: ['cortar {node} en la lección'],
    isChange: true,
  },
  examples: [
    { input: 'learn cut pve3', refuses: 'course-off' },
    { input: 'learn cut pve3 network', refuses: 'course-off' },
  ],
  plan({ args, translate, services }) {
    const { cluster } = requireStudent(services)
    const node = findAnyNode(cluster.nodes(), args.node, practiceCluster).name
    return changeLab(translate(`will-${args.what}`, { node }), async () => {
      cluster.change({ kind: `cut-${args.what}`, node })
      return {
        title: translate(args.what, { node }),
        state: 'ok',
        text: translate('watch', { node }),
        actions: [commandButton(`learn restore ${node}`, translate('restore', { node }))],
      }
    })
  },
})
