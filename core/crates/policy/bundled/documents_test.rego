package plumbline.documents_test

import rego.v1

import data.plumbline.documents

test_one_statement_may_stand_alone if {
	documents.statements("{\"Statement\": {\"Effect\": \"Deny\"}}") == [{"Effect": "Deny"}]
	documents.statements("{\"Statement\": [{\"Effect\": \"Deny\"}]}") == [{"Effect": "Deny"}]
}

test_everybody_has_three_spellings if {
	documents.is_for_everybody({"Principal": "*"})
	documents.is_for_everybody({"Principal": {"AWS": "*"}})
	documents.is_for_everybody({"Principal": {"AWS": ["arn:aws:iam::111111111111:root", "*"]}})
}

test_somebody_is_not_everybody if {
	not documents.is_for_everybody({"Principal": {"AWS": "arn:aws:iam::111111111111:root"}})
	not documents.is_for_everybody({"Principal": {"Service": "ec2.amazonaws.com"}})
	not documents.is_for_everybody({"Principal": {"AWS": ["a", "b"]}})
}
