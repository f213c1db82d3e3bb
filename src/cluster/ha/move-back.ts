/**
 * Predicts and explains when high availability (HA) undoes a move that the user asked for.
 *
 * Say web1's group prefers pve1, and the user runs `ha migrate web1 pve2`. HA carries out the move, but if failback is
 * enabled, it then migrates web1 straight back to pve1. `ha migrate` and `ha relocate` warn about this in advance, and
 * their worker explains it in the job's result.
 */

import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import { type HaSnapshot, isStartedState, vmidOfSid } from '../guests/ha-state.ts'
import { findAppliedAffinity, type NodeAffinity } from './affinity.ts'
import { modelHa } from './cluster-model.ts'
import { predictMoves } from './prediction/settle.ts'

export interface MoveBack {
  /** The node that the user asked for, which HA moves the guest away from. */
  from: string
  /** The nodes that HA will choose from. */
  targets: string[]
  cause: 'group' | 'rule' | 'avoidingRule'
  /** The name of the group or rule. */
  rule: string
  /** The guests whose failback setting causes the move. Any guests that are kept together with them follow. */
  sids: string[]
  /** When the move happens. HA only fails back guests that it keeps running, so a stopped guest moves once started. */
  when: 'at-once' | 'once-started'
}

/** Predicts the migration that HA will make on its own once these guests have arrived on `node`, if any. */
export function predictMoveBack(
  snapshot: HaSnapshot,
  movedSids: readonly string[],
  node: string,
): MoveBack | undefined {
  const model = modelHa(snapshot)
  // Simulate the guests as having arrived and being started, and see what HA would do.
  const managed = model.managed.map((guest) =>
    movedSids.includes(guest.sid) ? { ...guest, node, wanted: 'started' } : guest,
  )
  const nextMoves = predictMoves({ ...model, managed }, movedSids).filter(({ sid }) => movedSids.includes(sid))
  const [firstMove] = nextMoves
  if (!firstMove) return undefined

  const affinity = findAppliedAffinity(model.affinities, firstMove.sid)
  if (!affinity) return undefined

  const nextSids = nextMoves.map(({ sid }) => sid)
  const isAnyStarted = snapshot.managed.some(({ sid, state }) => nextSids.includes(sid) && isStartedState(state))
  return {
    from: node,
    targets: firstMove.targets,
    cause: findCause(snapshot, affinity),
    rule: affinity.name,
    sids: nextSids,
    when: isAnyStarted ? 'at-once' : 'once-started',
  }
}

function findCause({ groups = [] }: HaSnapshot, { name, avoidsNodes }: NodeAffinity): MoveBack['cause'] {
  if (groups.some(({ group }) => group === name)) return 'group'
  return avoidsNodes ? 'avoidingRule' : 'rule'
}

const toEffect = (cause: MoveBack['cause']) => (cause === 'avoidingRule' ? 'avoids' : 'prefers')

/** Builds the warning that is shown before the move. */
export function warnOfMoveBack(moveBack: MoveBack, language: Language): string {
  const { from: node, targets, cause, rule, when } = moveBack
  const text =
    when === 'at-once' ? texts[language].planned[toEffect(cause)] : texts[language].onceStarted[toEffect(cause)]
  return `${interpolate(text, { rule, node, preferred: targets.join(', ') })} ${adviseToKeep(moveBack, language)}`
}

/** Builds the warning for the job's result, after HA has already moved the guest on to `guest.node`. */
export function explainMoveBack(moveBack: MoveBack, guest: { name: string; node: string }, language: Language): string {
  const explanation = interpolate(texts[language].done[toEffect(moveBack.cause)], { ...guest, target: moveBack.from })
  return `${explanation} ${adviseToKeep(moveBack, language)}`
}

/** Suggests how to turn failback off. It is a setting of the group before Proxmox VE 9, and of each guest since. */
function adviseToKeep({ from: node, cause, rule, sids }: MoveBack, language: Language): string {
  const { keep, keepGroup } = texts[language]
  if (cause === 'group') return interpolate(keepGroup, { node, group: rule })

  const commands = sids.map((sid) => `ha set ${vmidOfSid(sid)} failback:false`)
  const quotedCommands = commands.map((command) => `\`${command}\``)
  return interpolate(keep, { node, commands: commands.length === 1 ? commands[0]! : quotedCommands.join(', ') })
}

const texts = defineTexts({
  en: {
    planned: {
      prefers: 'HA group {rule} prefers {preferred}: HA fails it back there at once.',
      avoids: 'HA group {rule} avoids {node}: HA moves it away again at once.',
    },
    onceStarted: {
      prefers: 'HA group {rule} prefers {preferred}: HA fails it back there once it is started.',
      avoids: 'HA group {rule} avoids {node}: HA moves it away again once it is started.',
    },
    done: {
      prefers: '{name} was migrated to {target}, and HA failed it back to {node}, which its HA group prefers.',
      avoids: '{name} was migrated to {target}, which its HA group avoids, so HA moved it to {node}.',
    },
    keep: 'To keep it on {node}: {commands}',
    keepGroup: 'To keep it on {node}, disable failback for the whole group: ha group set {group} failback:false',
  },
  es: {
    planned: {
      prefers: 'El grupo de HA {rule} prefiere {preferred}: HA devuelve el guest ahí enseguida (failback).',
      avoids: 'El grupo de HA {rule} evita {node}: HA saca el guest de ahí enseguida.',
    },
    onceStarted: {
      prefers: 'El grupo de HA {rule} prefiere {preferred}: HA devuelve el guest ahí cuando se inicie (failback).',
      avoids: 'El grupo de HA {rule} evita {node}: HA saca el guest de ahí cuando se inicie.',
    },
    done: {
      prefers: '{name} se migró a {target} y HA lo devolvió a {node} (failback), el nodo que prefiere su grupo de HA.',
      avoids: '{name} se migró a {target}, que su grupo de HA evita, así que HA lo movió a {node}.',
    },
    keep: 'Para dejarlo en {node}: {commands}',
    keepGroup: 'Para dejarlo en {node}, desactiva el failback de todo el grupo: ha group set {group} failback:false',
  },
})
