import type { Refusal } from './refusal.ts'

export const createRefusals: Refusal[] = []
