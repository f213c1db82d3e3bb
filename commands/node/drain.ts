import { z } from 'zod'
import { arg } from '../../src/core/args.ts'
import { answer, defineCommand, run } from '../../src/core/command.ts'
import { Refused } from '../../src/core/errors.ts'
import { findNode } from '../../src/core/find.ts'
import { fill } from '../../src/core/language.ts'
import { reads } from '../../src/core/needs.ts'
import { haDecidedOn, kindOfSid, numberOf, refuseWithoutQuorum, sidOf } from '../../src/guests/ha-state.ts'
import { migrationLine, readMigrationFacts } from '../../src/guests/migration.ts'
import { planDrain } from '../../src/ha/drain.ts'
import { failbackLine } from '../../src/hosts/failback.ts'
import nodeDrain from '../../workers/node-drain.ts'

/** Migrates all guests off a node. The plan lists those that have to stay, with the reason. */
export default defineCommand({
  aliases: { es: ['vaciar'] },
  role: 'operator',
  risk: 'endangers',
  needs: [reads.cluster, reads.nodes, reads.guests, reads.storages],
  args: z.object({ node: arg.node(), local: arg.boolean().prefault('false') }),
  positionals: ['node'],
  text: {
    en: {
      summary: 'Migrate all guests off a node',
      args: { node: 'The node', local: 'Also migrate guests with disks on local storage; their disks are copied' },
      words: {
        title: 'Drain node {node}: {moves} guests migrate, {stays} stay',
        empty: 'Node {node} has no guests',
        live: '→ {target}, live',
        cold: '→ {target}, stopped',
        restarts: '→ {target}, RESTARTED there: containers cannot migrate live',
        copied: '→ {target}, live, its disks are copied',
        byHa: '{how}, by HA',
        stays: 'stays: {why}',
        failbacks: 'Failback disabled',
        failbacksAre: '{ids}. To enable it again: node undrain {node}',
        groups:
          'Before Proxmox VE 9, failback is a setting of the HA group, so it is disabled for all guests of {ids}.',
        maintenance: 'For a longer maintenance',
        maintenanceIs:
          'Maintenance mode is not available in the API. On any node: ha-manager crm-command node-maintenance enable {node}',
        click: 'Right-click node {node} in the tree on the left, then "Bulk Migrate"',
      },
      refusals: {
        'nothing-moves': { says: 'No guest on {node} can be migrated: {stays}.', hint: 'node drain {node} local:true' },
      },
    },
    es: {
      summary: 'Migrar todos los guests de un nodo a otros',
      args: {
        node: 'El nodo',
        local: 'Migrar también los guests con discos en almacenamiento local; sus discos se copian',
      },
      words: {
        title: 'Vaciar el nodo {node}: {moves} guests migran, {stays} se quedan',
        empty: 'El nodo {node} no tiene guests',
        live: '→ {target}, en vivo',
        cold: '→ {target}, detenida',
        restarts: '→ {target}, REINICIADO allá: los contenedores no pueden migrar en vivo',
        copied: '→ {target}, en vivo, sus discos se copian',
        byHa: '{how}, por HA',
        stays: 'se queda: {why}',
        failbacks: 'Failback desactivado',
        failbacksAre: '{ids}. Para activarlo otra vez: node undrain {node}',
        groups:
          'Antes de Proxmox VE 9 el failback es un ajuste del grupo de HA, así que se desactiva para todos los guests de {ids}.',
        maintenance: 'Para un mantenimiento más largo',
        maintenanceIs:
          'El modo de mantenimiento no está en la API. En cualquier nodo: ha-manager crm-command node-maintenance enable {node}',
        click: 'Clic derecho en el nodo {node} en el árbol de la izquierda, luego «Bulk Migrate»',
      },
      refusals: {
        'nothing-moves': {
          says: 'No se puede migrar ningún guest de {node}: {stays}.',
          hint: 'node drain {node} local:true',
        },
      },
    },
  },
  examples: [
    { say: 'node drain pve3', answers: true },
    { say: 'node drain pve1 local:true', plans: 'node-drain' },
    { say: 'node drain pve9', refuses: 'unknown-node' },
  ],
  async plan({ args, proxmox, cluster, say, services, asker, signal }) {
    const { stays: reasons } = services.words[asker.language].hosts
    const { nodes } = await proxmox.resources({ signal })
    const node = findNode(nodes, args.node, cluster).name
    const facts = await readMigrationFacts(proxmox, (guest) => guest.node === node, signal)
    const { ha } = facts.site
    refuseWithoutQuorum(ha, cluster)
    const { moves, stays } = planDrain(facts, node, { copies: args.local })
    const templates = ha.guests.filter((guest) => guest.node === node && guest.template)
    const staying = [
      ...stays,
      ...templates.map((guest) => ({ sid: sidOf(guest), name: guest.name, why: 'template' as const, key: '' })),
    ].map(({ sid, name, why, key }) => ({
      name: `${name} (${sid})`,
      value: say('stays', { why: fill(reasons[why], { key, node, guest: numberOf(sid) }) }),
    }))
    if (moves.length + staying.length === 0) return answer({ title: say('empty', { node }), state: 'ok' })
    if (moves.length === 0) {
      const list = staying.map(({ name, value }) => `${name} ${value}`).join('; ')
      throw new Refused('nothing-moves', { node, stays: list })
    }
    const bouncing = ha.managed.filter(({ sid }) => moves.some((move) => move.sid === sid && move.bounces))
    const isGrouped = ha.groups !== undefined
    const groups = (ha.groups ?? []).filter(({ group }) => bouncing.some((one) => one.group === group))
    const failbacks = isGrouped
      ? groups.map(({ group }) => ({ what: 'group' as const, id: group }))
      : bouncing.map(({ sid }) => ({ what: 'resource' as const, id: sid }))
    const ids = failbacks.map(({ id }) => id).join(', ')
    const how = ({ sid, target, running, localDisks, ha: byHa }: (typeof moves)[number]) => {
      const word = !running ? 'cold' : sid.startsWith('ct:') ? 'restarts' : localDisks ? 'copied' : 'live'
      return byHa ? say('byHa', { how: say(word, { target }) }) : say(word, { target })
    }
    return run(nodeDrain.job({ node, failbacks, moves: moves.map(({ bounces, ...move }) => move) }), {
      title: say('title', { node, moves: moves.length, stays: staying.length }),
      node,
      shows: [
        ...moves.map((move) => ({ name: `${move.name} (${move.sid})`, value: how(move) })),
        ...staying,
        ...(failbacks.length > 0 ? [{ name: say('failbacks'), value: say('failbacksAre', { ids, node }) }] : []),
        { name: say('maintenance'), value: say('maintenanceIs', { node }) },
      ],
      warnings: isGrouped && failbacks.length > 0 ? [say('groups', { ids })] : [],
      explain: {
        shell: [
          ...failbacks.map((place) => failbackLine(place, false)),
          ...moves.map(({ sid, ...move }) =>
            move.ha
              ? `ha-manager migrate ${sid} ${move.target}`
              : migrationLine({ kind: kindOfSid(sid), vmid: numberOf(sid) }, move),
          ),
        ],
        clicks: [say('click', { node })],
      },
      state: { ha: haDecidedOn(ha), moves, stays },
    })
  },
})
