#include "kvnode/api/etcd/json_mapping.hpp"

#include "etcd.pb.h"

#include <doctest/doctest.h>

#include <memory>

using namespace kvnode::etcd;
using namespace google::protobuf;

TEST_CASE("each list in the schema can be read from JSON") {
  const auto& file = *pb::PutRequest::descriptor()->file();
  for (int i = 0; i < file.message_type_count(); ++i) {
    const auto* type = file.message_type(i);
    for (int j = 0; j < type->field_count(); ++j) {
      const auto* field = type->field(j);
      if (!field->is_repeated())
        continue;
      CAPTURE(field->full_name());
      std::unique_ptr<Message> x{
        MessageFactory::generated_factory()->GetPrototype(type)->New()};
      auto is_text = field->cpp_type() == FieldDescriptor::CPPTYPE_STRING;
      const auto* items = field->message_type() != nullptr ? "{},{}"
                          : is_text                        ? R"("","")"
                                                           : "0,0";
      CHECK(from_json("{\"" + field->name() + "\":[" + items + "]}", *x));
      CHECK(x->GetReflection()->FieldSize(*x, field) == 2);
    }
  }
}

TEST_CASE("a zero byte does not hide the rest of a request") {
  pb::PutRequest x;
  std::string text = R"({"key":"YQ=="})";
  CHECK(from_json(text, x));
  CHECK(!from_json(text + '\0' + "x", x));
}
