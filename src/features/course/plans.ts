import { type ActPlan, act, type Plan } from '../../core/command.ts'

/** A change to a student's progress or simulated hardware, which has no equivalent in Proxmox for `--explain` to show. */
export const changeLab = (title: string, change: ActPlan['act']): Plan =>
  act({ title, shows: [], explain: { shell: [], clicks: [] }, act: change })

/** A step that costs points or cannot be taken back. */
export const afterConfirmation = (
  plan: Pick<ActPlan, 'title' | 'warnings' | 'act'> & Partial<Pick<ActPlan, 'shows'>>,
): Plan => act({ shows: [], explain: { shell: [], clicks: [] }, risk: 'endangers', ...plan })
