import { testScenarios } from './scenario-tests.ts';

testScenarios((name) => name.startsWith('core-'));
