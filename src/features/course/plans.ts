/**
 * Helpers with which the `learn` commands build their plans (the action that a command is about to perform). These
 * actions only affect the course, so there are no Proxmox commands or clicks for `--explain` to show.
 */
import { type ActionPlan, type Plan, planAction } from '../../core/command.ts'

/** Plans a change to the student's progress or simulated hardware, such as cutting a node's power. */
export const changeLab = (title: string, change: ActionPlan['act']): Plan =>
  planAction({ title, fields: [], explain: { shell: [], clicks: [] }, act: change })

/** Plans an action that the student must confirm first, because it costs points or can't be undone. */
export const afterConfirmation = (
  plan: Pick<ActionPlan, 'title' | 'warnings' | 'act'> & Partial<Pick<ActionPlan, 'fields' | 'state'>>,
): Plan => planAction({ fields: [], explain: { shell: [], clicks: [] }, risk: 'endangers', ...plan })
