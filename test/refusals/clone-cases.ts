import type { Refusal } from './refusal.ts'

export const cloneRefusals: Refusal[] = []
