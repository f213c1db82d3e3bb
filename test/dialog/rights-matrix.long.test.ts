import { catalogue, commandsWithApproval, testDecisions, testRoles } from './rights-matrix.ts'

testRoles(catalogue.entries)
testDecisions(commandsWithApproval)
