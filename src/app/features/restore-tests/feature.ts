import type { Feature } from '../types.ts'

export const restoreTestsFeature = {} satisfies Feature
