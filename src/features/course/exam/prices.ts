/**
 * Warns a student before they run a command that can cost points in the exam. For example, `vm stop` gets the warning
 * that stopping a VM without need costs a point. We call this the command's price.
 *
 * The warning is needed because Quorum gives its usual advice during the exam, such as testing a repair with a
 * deliberate node failure, while the exam deducts points for each VM that stops.
 *
 * The warning depends only on the command, so that it can't reveal a fault. Stopping a frozen VM is a legitimate
 * repair, but gets the same warning as stopping a healthy one.
 */
import { approvalClasses, type ChangePlan, type Command } from '../../../core/command.ts'
import { defineTexts, interpolate, type Language } from '../../../core/language.ts'
import type { Order } from '../../../core/order.ts'
import type { Student } from '../classroom/student.ts'
import { findRunningAttempt } from './attempt.ts'
import { examPoints } from './grading.ts'

const texts = defineTexts({
  en: {
    node: 'In the exam this can cost points: {perDamage} for each VM that stops, even briefly, and the {bonus} for breaking nothing. For a node with two VMs that is {perNode}.',
    guest:
      'In the exam, stopping or restarting a VM without need costs {perDamage} point, and the {bonus} for breaking nothing.',
    data: 'In the exam, losing a VM of the shop, its disk or its nightly backup costs {perDataLoss} points, and the {bonus} for breaking nothing.',
    setting:
      'In the exam, what the shop expects and lacks when you hand in costs {perDamage} point, and the {bonus} for breaking nothing.',
  },
  es: {
    node: 'En el examen esto puede costar puntos: {perDamage} por cada VM que se detenga, aunque sea un momento, y el {bonus} por no romper nada. En un nodo con dos VM son {perNode}.',
    guest:
      'En el examen, detener o reiniciar una VM sin necesidad cuesta {perDamage} punto, y el {bonus} por no romper nada.',
    data: 'En el examen, perder una VM de la tienda, su disco o su respaldo nocturno cuesta {perDataLoss} puntos, y el {bonus} por no romper nada.',
    setting:
      'En el examen, lo que la tienda espera y falte al entregar cuesta {perDamage} punto, y el {bonus} por no romper nada.',
  },
})

/**
 * What a command puts at risk: every VM on a `node`, one `guest`, the shop's `data`, or a `setting` that it expects.
 */
type Price = keyof typeof texts.en

const commandsByPrice: Record<Price, readonly string[]> = {
  node: [
    'drill run',
    'drill schedule',
    'learn cut',
    'node reboot',
    'node shutdown',
    'node update',
    'node drain',
    'cluster shutdown',
    'cluster remove',
  ],
  guest: ['vm stop', 'vm shutdown', 'vm reboot', 'vm reset', 'vm suspend', 'vm rollback', 'vm template', 'ha relocate'],
  data: ['vm delete', 'vm disk delete', 'vm disk detach', 'backup restore', 'storage delete'],
  setting: ['ha remove', 'vm nic remove', 'storage remove'],
}

/**
 * Returns which warning a command needs, if any. Two commands depend on their arguments: `learn cut` stops no VM if it
 * only pulls a disk, and `ha set` only stops one for some states.
 */
function findPrice({ path, values }: Pick<Order, 'path' | 'values'>): Price | undefined {
  // `ha set state:ignored` leaves the VM running but unprotected. Like a pulled disk, that can be undone before handing
  // in.
  if (path === 'learn cut' && values.what === 'disk') return 'setting'
  if (path === 'ha set' && values.state === 'ignored') return 'setting'
  if (path === 'ha set') return ['stopped', 'disabled'].includes(values.state ?? '') ? 'guest' : undefined
  return (Object.keys(commandsByPrice) as Price[]).find((price) => commandsByPrice[price].includes(path))
}

export const describePrice = (price: Price, language: Language): string =>
  // `perNode` is the cost of stopping a node's two VMs, including the lost bonus.
  interpolate(texts[language][price], { ...examPoints, perNode: 2 * examPoints.perDamage + examPoints.bonus })

/** Adds the warning to a command's plan if the student is in an exam. Otherwise returns the plan unchanged. */
export function withPrice(plan: ChangePlan, order: Order, command: Command, student: Student): ChangePlan {
  const price = findPrice(order)
  if (!price || !findRunningAttempt(student.progress())) return plan

  const priced = { ...plan, warnings: [describePrice(price, order.language), ...plan.warnings] }

  // If the command normally runs without confirmation, the warning would come too late. Raise its risk so that it asks
  // first.
  const alreadyNeedsConfirmation = approvalClasses(command, plan).length > 0
  return alreadyNeedsConfirmation ? priced : { ...priced, risk: 'endangers' }
}
