import type { Refusal } from './refusal.ts'

export const joinRefusals: Refusal[] = []
