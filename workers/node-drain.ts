import { z } from 'zod'
import { Refused } from '../src/core/errors.ts'
import { reads } from '../src/core/needs.ts'
import { defineWorker } from '../src/core/worker.ts'
import { kindOfSid, numberOf, sidOf } from '../src/guests/ha-state.ts'
import { migrateGuest } from '../src/guests/migration.ts'
import { marked } from '../src/ha/drain.ts'
import { failbackPlace, isDrained, readFailback, setFailback } from '../src/hosts/failback.ts'
import { movesOf } from '../src/incidents/separate-expected.ts'
import { placeOf } from './ha-move.ts'

const startedWithinMs = 60_000
const movedWithinMs = 6 * 3600_000

const moveSchema = z.object({
  sid: z.string(),
  name: z.string(),
  target: z.string(),
  ha: z.boolean(),
  running: z.boolean(),
  localDisks: z.boolean(),
})
type Move = z.output<typeof moveSchema>

/**
 * Migrates all guests off a node, one by one. Where HA would migrate a guest back at once, failback is disabled first;
 * a note in its comment lets `node undrain` find it. If a guest cannot be migrated, the others still are.
 */
export default defineWorker({
  payload: z.object({
    node: z.string(),
    moves: z.array(moveSchema),
    /** For guests that HA would migrate back at once. */
    failbacks: z.array(failbackPlace),
  }),
  needs: [
    reads.cluster,
    { path: '/', privileges: ['Sys.Console'] },
    { path: '/vms/{vmid}', privileges: ['VM.Migrate'] },
  ],
  locks: ({ node, moves }) => ['ha', `node:${node}`, ...moves.map(({ sid }) => `guest:${numberOf(sid)}`)],
  text: {
    en: {
      steps: {
        failbacks: 'Disable failback',
        look: 'Find the guest',
        move: 'Migrate it',
        moved: 'Wait until it has arrived',
        check: 'Check what is left',
      },
      done: 'Node {node}: {moved} guests migrated, {left} left',
      words: {
        left: '{name} ({sid}) was not migrated: {why}',
        still: 'it is still on the node',
        failbackLeft: 'Failback is disabled for {id}. To enable it again: node undrain {node}',
        slow: 'it did not arrive within 6 hours',
        dropped: 'HA did not start the migration',
        blocked: 'an affinity rule keeps it apart from {sids}',
      },
    },
    es: {
      steps: {
        failbacks: 'Desactivar el failback',
        look: 'Buscar el guest',
        move: 'Migrarlo',
        moved: 'Esperar a que llegue',
        check: 'Revisar qué queda',
      },
      done: 'Nodo {node}: {moved} guests migrados, quedan {left}',
      words: {
        left: '{name} ({sid}) no se migró: {why}',
        still: 'sigue en el nodo',
        failbackLeft: 'El failback está desactivado para {id}. Para activarlo otra vez: node undrain {node}',
        slow: 'no llegó en 6 horas',
        dropped: 'HA no inició la migración',
        blocked: 'una regla de afinidad lo mantiene separado de {sids}',
      },
    },
  },
  async run(context) {
    const { proxmox, step, change, until, say, expectChanges } = context
    const { node, moves, failbacks } = context.payload
    await expectChanges(movesOf(moves.map(({ sid }) => sid)), { forMs: movedWithinMs })
    for (const [i, place] of failbacks.entries()) {
      const disable = {
        call: `PUT /cluster/ha/${place.what}s/${place.id}`,
        id: place.id,
        isDone: () => isDrained(proxmox, place, node),
        async send() {
          const { comment } = await readFailback(proxmox, place)
          await setFailback(proxmox, place, { isOn: false, comment: marked(comment, node) })
        },
      }
      await change('failbacks', disable, i + 1)
    }
    const failed: Record<string, string> = {}
    for (const [i, move] of moves.entries()) {
      const round = i + 1
      const nodeOf = async () =>
        (await proxmox.resources()).guests.find(({ vmid }) => vmid === numberOf(move.sid))?.node ?? ''
      if ((await step('look', nodeOf, round)) !== node) continue
      try {
        const reason = move.ha ? await migrateByHa(move, round) : await migrate(move, round)
        if (reason !== undefined) failed[move.sid] = reason
      } catch (error) {
        // A guest that Proxmox refuses to migrate must not stop the others.
        if (!(error instanceof Refused)) throw error
        failed[move.sid] = error.raw ?? error.code
      }
    }
    return step('check', async () => {
      const left = (await proxmox.resources()).guests.filter((guest) => guest.node === node)
      const sids = left.map(sidOf)
      const moved = moves.filter(({ sid }) => !sids.includes(sid)).length
      const warnings = left.map((guest) => {
        const sid = sidOf(guest)
        return say('left', { name: guest.name, sid, why: failed[sid] ?? say('still') })
      })
      return { values: { node, moved, left: left.length }, warnings }
    })

    /** Returns the reason if HA did not migrate the guest. */
    async function migrateByHa({ sid, target }: Move, round: number): Promise<string | undefined> {
      let blocked: string | undefined
      const request = {
        call: `POST /cluster/ha/resources/${sid}/migrate`,
        id: sid,
        isDone: async () => (await placeOf(proxmox, sid))?.heading === target,
        async send() {
          const { blocking } = await proxmox.moveHaResource(sid, 'migrate', target)
          if (blocking.length > 0) blocked = blocking.map((other) => other.sid).join(', ')
        },
        showsWithinMs: startedWithinMs,
      }
      await change('move', request, round)
      if (blocked !== undefined) return say('blocked', { sids: blocked })
      const place = () => placeOf(proxmox, sid).catch(() => undefined)
      const hasStarted = async () => (await place())?.heading === target || undefined
      const hasArrived = async () => {
        const now = await place()
        return now && (now.settled || now.state === 'error') ? now : undefined
      }
      const wait = async () => {
        if (!(await until(hasStarted, { everyMs: 1000, withinMs: startedWithinMs }))) return say('dropped')
        const end = await until(hasArrived, { everyMs: 1000, withinMs: movedWithinMs })
        return end?.node === target ? undefined : say('slow')
      }
      return step('moved', wait, round)
    }

    async function migrate(move: Move, round: number): Promise<undefined> {
      await migrateGuest(context, { node, kind: kindOfSid(move.sid), vmid: numberOf(move.sid) }, move, round)
    }
  },
  async leftovers({ payload: { node, failbacks }, proxmox, say }) {
    const areDrained = await Promise.all(failbacks.map((place) => isDrained(proxmox, place, node)))
    return failbacks.filter((_, i) => areDrained[i]).map(({ id }) => say('failbackLeft', { id, node }))
  },
})
