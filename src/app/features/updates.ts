/** Makes the Retry button of a failed `node update` plan the command again, instead of repeating the stored job. */
import { resumeUpdateClicks } from '../../features/updates/resume-clicks.ts'
import type { Feature } from './types.ts'

export const updatesFeature = {
  clicks: ({ runs }) => resumeUpdateClicks(runs),
} satisfies Feature
