import { type ActPlan, type Plan, planAction } from '../../core/command.ts'

/** A change to a student's progress or simulated hardware, which has no equivalent in Proxmox for `--explain` to show. */
export const changeLab = (title: string, change: ActPlan['act']): Plan =>
  planAction({ title, fields: [], explain: { shell: [], clicks: [] }, act: change })

/** A step that costs points or cannot be taken back. */
export const afterConfirmation = (
  plan: Pick<ActPlan, 'title' | 'warnings' | 'act'> & Partial<Pick<ActPlan, 'fields' | 'state'>>,
): Plan => planAction({ fields: [], explain: { shell: [], clicks: [] }, risk: 'endangers', ...plan })
