import { testScenarios } from './scenario-tests.ts';

testScenarios((name) => ['foreign-keys.txt', 'shared-locks.txt', 'unique-keys.txt'].includes(name), 'tikv');
